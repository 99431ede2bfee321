/*-------------------------------------------------------------------------
 *
 * slow_sync.c
 *		Runs a command on a disk that can become slow.
 *
 *		slow_sync FLAG MILLISECONDS COMMAND [ARGUMENT...]
 *
 * While the file FLAG exists, each fsync() and fdatasync() of the command and of all its
 * descendants takes that much longer.  Calls do not wait for each other, and as with a real disk,
 * only a fatal signal interrupts one.
 *
 * A library in LD_PRELOAD would miss etcd, which makes its system calls without the C library.  So
 * the kernel reports these calls to a supervisor, which lets them go on (seccomp_unotify(2)).  The
 * supervisor ends with the last of the processes.  This needs Linux 5.19, but no privilege.
 *
 *-------------------------------------------------------------------------
 */
#include <err.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* Returns the descriptor on which the kernel reports the syncs of this process from now on. */
static int
intercept_syncs(void)
{
	struct sock_filter rules[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 2, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)
	};
	struct sock_fprog filter = {sizeof(rules) / sizeof(rules[0]), rules};
	int			listener;

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
		err(1, "could not give up new privileges");
	listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
					   SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &filter);
	if (listener < 0)
		err(1, "could not intercept system calls");
	return listener;
}

/* Sends a descriptor over the socket, or receives one if "fd" is negative.  Returns the descriptor. */
static int
pass_descriptor(int channel, int fd)
{
	union
	{
		struct cmsghdr header;
		char		bytes[CMSG_SPACE(sizeof(int))];
	}			control = {{.cmsg_len = CMSG_LEN(sizeof(int)),.cmsg_level = SOL_SOCKET,.cmsg_type = SCM_RIGHTS}};
	char		byte = 0;
	struct iovec data = {&byte, 1};
	struct msghdr message = {.msg_iov = &data,.msg_iovlen = 1,.msg_control = &control};

	message.msg_controllen = sizeof(control);
	memcpy(CMSG_DATA(&control.header), &fd, sizeof(fd));
	if ((fd < 0 ? recvmsg(channel, &message, 0) : sendmsg(channel, &message, 0)) != 1)
		err(1, "could not pass a descriptor");
	memcpy(&fd, CMSG_DATA(&control.header), sizeof(fd));
	return fd;
}

/* The kernel refuses this if the caller has been killed meanwhile, which does no harm. */
static void
let_go_on(int listener, const struct seccomp_notif *call)
{
	struct seccomp_notif_resp response = {.id = call->id,.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};

	(void) ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response);
}

/* Answers calls until no process is left that could make one.  A child waits for each slow call. */
static void
supervise(int listener, const char *flag, long delay_ms)
{
	struct pollfd calls = {listener, POLLIN, 0};

	signal(SIGCHLD, SIG_IGN);
	while (poll(&calls, 1, -1) < 0 || (calls.revents & POLLHUP) == 0)
	{
		struct seccomp_notif call = {0};
		pid_t		child;

		if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0)
			continue;
		if (access(flag, F_OK) != 0 || (child = fork()) < 0)
			let_go_on(listener, &call);
		else if (child == 0)
		{
			(void) poll(NULL, 0, delay_ms);
			let_go_on(listener, &call);
			_exit(0);
		}
	}
}

int
main(int argc, char **argv)
{
	int			channel[2];
	pid_t		child;

	if (argc < 4 || argv[1][0] != '/')
		errx(2, "usage: slow_sync /PATH/OF/FLAG MILLISECONDS COMMAND [ARGUMENT...]");
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, channel) != 0 || (child = fork()) < 0)
		err(1, "could not start the supervisor");
	if (child == 0)
	{
		/*
		 * The command must not find an unknown child, nor its caller an open
		 * pipe.
		 */
		close(channel[0]);
		if (daemon(0, 0) != 0)
			err(1, "could not detach the supervisor");
		supervise(pass_descriptor(channel[1], -1), argv[1], atol(argv[2]));
		return 0;
	}
	close(channel[1]);
	waitpid(child, NULL, 0);
	close(pass_descriptor(channel[0], intercept_syncs()));
	execvp(argv[3], argv + 3);
	err(127, "could not run \"%s\"", argv[3]);
}
