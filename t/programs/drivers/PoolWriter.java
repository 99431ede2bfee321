/*
 * PoolWriter.java
 *		An application that inserts rows through pgJDBC and HikariCP.
 *
 *		java PoolWriter PROPERTIES FIRST_ROW
 *
 * The first argument is the text of HikariCP's configuration.
 * t/814_runbooks_clients.pl describes what such a program does and prints.
 */
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;

class PoolWriter
{
	private static final int WORKERS = 4;
	private static final long ROWS_PER_WORKER = 1_000_000;
	private static final long PAUSE_NANOSECONDS = 100_000_000;

	private static String stamp(long row)
	{
		return String.format(Locale.ROOT, "%d %.3f", row, System.currentTimeMillis() / 1000.0);
	}

	private static void work(HikariDataSource pool, long firstRow)
	{
		for (long row = firstRow;; row++)
		{
			try (Connection connection = pool.getConnection();
				 PreparedStatement statement = connection.prepareStatement("INSERT INTO written VALUES (?)"))
			{
				statement.setLong(1, row);
				statement.executeUpdate();
				System.out.println(stamp(row));
			}
			catch (SQLException exception)
			{
				System.err.println(stamp(row) + " " + exception);
			}
			LockSupport.parkNanos(PAUSE_NANOSECONDS);
		}
	}

	public static void main(String[] arguments) throws IOException
	{
		Properties properties = new Properties();

		properties.load(new StringReader(arguments[0]));
		HikariConfig config = new HikariConfig(properties);

		config.setUsername(System.getenv("PGUSER"));

		/* On a busy machine, the first login may take too long. */
		config.setInitializationFailTimeout(-1);
		HikariDataSource pool = new HikariDataSource(config);

		for (int i = 0; i < WORKERS; i++)
		{
			long firstRow = Long.parseLong(arguments[1]) + i * ROWS_PER_WORKER;

			new Thread(() -> work(pool, firstRow)).start();
		}
	}
}
