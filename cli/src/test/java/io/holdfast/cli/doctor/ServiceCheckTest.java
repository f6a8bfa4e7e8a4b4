package io.holdfast.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.server.config.ConfigFile;
import io.holdfast.server.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServiceCheckTest {
    /** What {@code systemctl show} prints for our unit. */
    private static final String UNIT = """
        ExecStart={ path=holdfast ; argv[]=holdfast server --config FILE ; ignore_errors=no ; pid=0 ; status=0/0 }
        User=holdfast
        AmbientCapabilities=
        PrivateTmp=yes
        ProtectHome=yes
        ProtectSystem=strict
        StateDirectory=holdfast
        CacheDirectory=holdfast
        LogsDirectory=holdfast
        """;

    @TempDir
    Path folder;

    @Test
    void the_folders_of_the_unit_are_allowed() throws Exception {
        assertThat(check("data: /var/lib/holdfast/n1\naudit: {file: /var/log/holdfast/audit.log}", ""))
                .hasValueSatisfying(it -> assertThat(it.state()).isEqualTo(Finding.State.OK));
    }

    @Test
    void each_place_and_port_that_the_unit_forbids_is_named() throws Exception {
        Finding finding = check(
                        "data: /srv/holdfast\naudit: {file: /home/me/audit.log}\nbind: {http: '127.0.0.1:80'}", "")
                .orElseThrow();

        assertThat(finding.messages())
                .satisfiesExactly(
                        it -> assertThat(it)
                                .startsWith(
                                        "data is /srv/holdfast, but the service can write only to /var/lib/holdfast"),
                        it -> assertThat(it)
                                .startsWith("audit.file is /home/me/audit.log, which the service cannot see"),
                        it -> assertThat(it).startsWith("bind.http has the port 80"));
        assertThat(finding.next()).anyMatch(it -> it.contains("ReadWritePaths=/srv/holdfast"));
    }

    @Test
    void changes_of_the_operator_count() throws Exception {
        for (String change :
                List.of("ReadWritePaths=/opt -/srv", "BindPaths=/mnt/disk:/srv/holdfast:rbind", "ProtectSystem=full")) {
            assertThat(check("data: /srv/holdfast", change).orElseThrow().state())
                    .isEqualTo(Finding.State.OK);
        }
        assertThat(check("data: /srv/holdfast", "ExecStart={ argv[]=holdfast server --config /etc/other.yaml ; }"))
                .isEmpty();
    }

    private Optional<Finding> check(String settings, String change) throws Exception {
        ServerConfig config = ConfigFile.load(Files.writeString(
                folder.resolve("node.yaml"),
                "cluster: test\nnode: n1\nmembers: [{id: n1, client: '127.0.0.1:7401', raft: '127.0.0.1:7411'}]\n"
                        + settings));
        return ServiceCheck.check(config, UNIT.replace("FILE", config.file().toString()) + change);
    }
}
