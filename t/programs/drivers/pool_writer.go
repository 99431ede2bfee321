// pool_writer [--recipe] CONNECTION_STRING FIRST_ROW
//
// An application that inserts rows through pgx and its pool, with the manual's dialer or with the default one.
// t/814_runbooks_clients.pl describes what such a program does and prints.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/jackc/pgx/v4/pgxpool"
	"golang.org/x/sys/unix"
)

const (
	workers       = 4
	rowsPerWorker = 1_000_000
	pause         = 100 * time.Millisecond
)

func setTimeouts(config *pgxpool.Config) {
	dialer := net.Dialer{Timeout: time.Second, KeepAlive: time.Second}
	dialer.Control = func(_, _ string, socket syscall.RawConn) error {
		return socket.Control(func(fd uintptr) {
			unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 5000)
		})
	}
	config.ConnConfig.DialFunc = dialer.DialContext
}

func work(pool *pgxpool.Pool, firstRow int64) {
	for row := firstRow; ; row++ {
		_, err := pool.Exec(context.Background(), "INSERT INTO written VALUES ($1)", row)
		now := float64(time.Now().UnixMilli()) / 1000
		if err == nil {
			fmt.Printf("%d %.3f\n", row, now)
		} else {
			fmt.Fprintf(os.Stderr, "%d %.3f %v\n", row, now, err)
		}
		time.Sleep(pause)
	}
}

func main() {
	hasRecipe := flag.Bool("recipe", false, "use the manual's dialer")
	flag.Parse()

	config, err := pgxpool.ParseConfig(flag.Arg(0))
	if err != nil {
		log.Fatal(err)
	}
	firstRow, err := strconv.ParseInt(flag.Arg(1), 10, 64)
	if err != nil {
		log.Fatal(err)
	}
	if *hasRecipe {
		setTimeouts(config)
	}

	// The proxy may not have found the primary yet.
	config.LazyConnect = true
	pool, err := pgxpool.ConnectConfig(context.Background(), config)
	if err != nil {
		log.Fatal(err)
	}
	for i := int64(0); i < workers; i++ {
		go work(pool, firstRow+i*rowsPerWorker)
	}
	select {}
}
