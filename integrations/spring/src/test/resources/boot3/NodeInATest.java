import io.holdfast.client.LockRequest;
import io.holdfast.testing.RealHoldfast;
import io.netty.util.Version;

/** Takes a lock at a node of lock-testing, as the test of an application does. */
public class NodeInATest {
    public static void main(String[] args) throws Exception {
        System.out.println("Netty " + Version.identify().get("netty-transport").artifactVersion());
        try (RealHoldfast holdfast = RealHoldfast.start()) {
            System.out.println(
                    holdfast.client().acquire(LockRequest.of("orders/42")).getClass());
        }
    }
}
