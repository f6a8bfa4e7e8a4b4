import org.apache.flink.configuration.GlobalConfiguration;
import org.apache.flink.table.api.TableEnvironment;

/** Submits a Flink job that never ends. The argument is the folder with the configuration of the cluster. */
public class EndlessJob {
    public static void main(String[] args) {
        TableEnvironment tables = TableEnvironment.create(GlobalConfiguration.loadConfiguration(args[0]));
        tables.executeSql("CREATE TABLE orders (id INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1')");
        tables.executeSql("CREATE TABLE invoices (id INT) WITH ('connector' = 'blackhole')");
        tables.executeSql("INSERT INTO invoices SELECT id FROM orders");
    }
}
