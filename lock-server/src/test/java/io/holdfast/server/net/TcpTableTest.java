package io.holdfast.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.net.InetSocketAddress;
import java.nio.ByteOrder;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TcpTableTest {
    private static final String STATE =
            " 01 00000024:00000000 01:00000120 %08X     0 %8d 81234 2 0000000000000000 20 4 30 10 -1";
    private static final String IPV4 = "   7: 0100007F:1CE9 4D00007F:C350" + STATE;
    private static final String IPV6 =
            "  12: 00000000000000000000000001000000:1CE9 0000000000000000FFFF00004D00007F:C350" + STATE;

    @Test
    void a_connection_counts_after_three_packets_or_probes_without_an_answer() {
        assumeTrue(ByteOrder.nativeOrder().equals(ByteOrder.LITTLE_ENDIAN));
        InetSocketAddress client = address("127.0.0.77", 50_000);

        assertThat(TcpTable.unanswered(IPV4.formatted(2, 2))).isEmpty();
        assertThat(TcpTable.unanswered(IPV4.formatted(10, 0)))
                .hasValue(new TcpTable.Ends(address("127.0.0.1", 7401), client));
        assertThat(TcpTable.unanswered(IPV6.formatted(0, 3))).hasValue(new TcpTable.Ends(address("::1", 7401), client));
    }

    @Test
    void damaged_lines_cause_no_exception() {
        Random random = new Random(1);
        int found = 0;
        for (int i = 0; i < 5_000; i++) {
            StringBuilder line = new StringBuilder((i % 2 == 0 ? IPV4 : IPV6).formatted(5, 5));
            line.setCharAt(random.nextInt(line.length()), "0F9 :-x".charAt(random.nextInt(7)));
            found += TcpTable.unanswered(line.substring(0, random.nextInt(line.length())))
                            .isPresent()
                    ? 1
                    : 0;
        }

        assertThat(found).isBetween(1, 4_999);
    }

    private static InetSocketAddress address(String host, int port) {
        return new InetSocketAddress(host, port);
    }
}
