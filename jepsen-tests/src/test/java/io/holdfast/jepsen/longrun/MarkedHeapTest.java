package io.holdfast.jepsen.longrun;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.api.Test;

/** The lines have the format of JDK 25. */
class MarkedHeapTest {
    private static final String BEGUN = """
            GC(8) ### PHASE Post-Marking @ 37.151
            GC(8) ###   type                         address-range       used       live   state  code-roots   group-id
            GC(8) ###   HUMS 0x00000000e0000000-0x00000000e0100000    1048576    1048576   CMPLT        328          2
            """;

    private static String table(int liveBytes) {
        return BEGUN + """
                GC(8) ###   OLD  0x00000000e0100000-0x00000000e0200000    1048576     %d   UNTRA        328          0
                GC(8) ###   EDEN 0x00000000e0200000-0x00000000e0300000    1048576    1048576   CMPLT        328          1
                GC(8) ### SUMMARY  capacity: 512.00 MB
                """.formatted(liveBytes);
    }

    @Test
    void the_live_bytes_of_old_regions_in_the_last_complete_table_count() {
        assertThat(MarkedHeap.bytesIn(table(5) + table(7) + BEGUN)).isEqualTo(1_048_576 + 7);
    }

    @Test
    void a_log_in_another_format_is_no_empty_heap() {
        assertThatIllegalStateException().isThrownBy(() -> MarkedHeap.bytesIn(BEGUN));
    }
}
