/*
 * JdbcClient.java
 *		A client that uses JDBC, and tells what it hears.
 *
 *		java -cp postgresql.jar JdbcClient.java URL autocommit|commit STATEMENT
 *
 * Writes COMMIT if the driver says that the statement is committed, else the
 * SQLSTATE and the message.
 */
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

class JdbcClient
{
	public static void main(String[] arguments) throws SQLException
	{
		try (Connection connection = DriverManager.getConnection(arguments[0]))
		{
			connection.setAutoCommit(arguments[1].equals("autocommit"));
			connection.createStatement().executeUpdate(arguments[2]);
			if (!connection.getAutoCommit())
				connection.commit();
			System.out.println("COMMIT");
		}
		catch (SQLException exception)
		{
			System.out.println(exception.getSQLState() + " " + exception.getMessage());
		}
	}
}
