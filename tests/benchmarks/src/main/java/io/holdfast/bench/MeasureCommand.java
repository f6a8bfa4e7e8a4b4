package io.holdfast.bench;

import io.holdfast.bench.load.BenchWorkload;
import io.holdfast.bench.load.Sizes;
import io.holdfast.bench.load.WorkloadRun;
import io.holdfast.bench.report.JsonLines;
import io.holdfast.bench.system.LockSystem;
import io.holdfast.bench.system.SystemChoice;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The process that {@code compare} starts for each lock service and round, so that one client library cannot influence
 * another.
 */
@Command(name = "measure", hidden = true, description = "Makes the measurements of one plan of 'compare'.")
final class MeasureCommand implements Callable<Integer> {
    /**
     * The measurements of one process.
     *
     * @param system the lock service, as the command line names it
     * @param workloads the workloads, in this order
     * @param sizes the sizes of the workloads
     * @param coldSeconds the warm-up of the figures that are measured first, as cold; 0 for none
     * @param folder the folder for the data of the servers
     */
    record Plan(String system, List<BenchWorkload> workloads, Sizes sizes, int coldSeconds, String folder) {}

    @Parameters(index = "0", description = "The plan, as JSON.")
    private String plan = "";

    @Override
    public Integer call() throws Exception {
        Plan todo = JsonLines.read(plan, Plan.class);
        LockSystem system = SystemChoice.parse(todo.system()).in(Path.of(todo.folder()));
        Runtime.getRuntime().addShutdownHook(new Thread(system::stopOrWarn, "stop"));
        endWithParent();
        system.start();
        if (todo.coldSeconds() > 0) {
            run(
                    todo.system() + ", cold",
                    system,
                    todo.sizes().withWarmUp(todo.coldSeconds()),
                    todo.workloads().stream()
                            .filter(BenchWorkload::hasColdFigure)
                            .toList());
        }
        run(todo.system(), system, todo.sizes(), todo.workloads());
        return 0; // threads of client libraries still run: the exit of BenchMain ends them, and the hook stops the
        // servers
    }

    private static void run(String name, LockSystem system, Sizes sizes, List<BenchWorkload> workloads)
            throws Exception {
        WorkloadRun load =
                new WorkloadRun(name, system, sizes, result -> System.out.println(JsonLines.write(result)), () -> {});
        for (BenchWorkload workload : workloads) {
            if (workload.suits(system)) {
                load.run(workload);
            }
        }
    }

    /** Ends this process when {@code compare} has ended, which closes stdin. */
    private static void endWithParent() {
        Thread.ofPlatform().name("parent").daemon().start(() -> {
            try {
                long unused = System.in.transferTo(OutputStream.nullOutputStream()); // the parent writes nothing
            } catch (IOException e) {
                // the parent has ended
            }
            System.exit(1);
        });
    }
}
