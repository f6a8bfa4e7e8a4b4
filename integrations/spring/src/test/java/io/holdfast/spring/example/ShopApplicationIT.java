package io.holdfast.spring.example;

import static org.awaitility.Awaitility.await;

import io.holdfast.jepsen.process.JavaCommand;
import io.holdfast.jepsen.process.RealCluster;
import io.holdfast.spring.soak.ApplicationProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("extended") // CI has the same application in ProductionSetupIT and SpringBootVersionsIT
class ShopApplicationIT {
    @Test
    void the_application_runs_its_jobs_and_leads_on_a_real_cluster(@TempDir Path folder) {
        List<String> lines = new CopyOnWriteArrayList<>();
        try (RealCluster cluster = RealCluster.start(folder.resolve("nodes"), 3, JavaCommand.likeThisJvm());
                ApplicationProcess shop = new ApplicationProcess(
                        ShopApplication.class,
                        Map.of("HOLDFAST_ENDPOINTS", cluster.endpoints(), "HOLDFAST_LEADER_ROLE", "shop/leader"),
                        folder.resolve("shop.log"),
                        lines::add)) {
            shop.start();
            for (String line : List.of("report under", "stock counted under", "leader of shop/leader under")) {
                await(line)
                        .atMost(Duration.ofMinutes(2))
                        .until(() -> lines.stream().anyMatch(it -> it.startsWith(line)));
            }
        }
    }
}
