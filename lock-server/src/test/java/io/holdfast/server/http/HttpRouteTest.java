package io.holdfast.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.holdfast.v1.AccessProto;
import io.holdfast.v1.HoldfastProto;
import io.holdfast.v1.JobsProto;
import io.netty.handler.codec.http.HttpMethod;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HttpRouteTest {
    /** {@code RenewLeases} does the same without a stream of requests, which HTTP does not have. */
    private static final String WITHOUT_ROUTE = "holdfast.v1.SessionService.KeepAlive";

    @Test
    void each_method_of_the_api_has_one_route() {
        List<String> methods = Stream.of(
                        HoldfastProto.getDescriptor(), AccessProto.getDescriptor(), JobsProto.getDescriptor())
                .flatMap(file -> file.getServices().stream())
                .map(ServiceDescriptor::getMethods)
                .flatMap(List::stream)
                .map(MethodDescriptor::getFullName)
                .filter(name -> !name.equals(WITHOUT_ROUTE))
                .toList();

        assertThat(HttpRoute.ALL.stream().map(it -> it.rpc().getFullMethodName().replace('/', '.')))
                .containsExactlyInAnyOrderElementsOf(methods);
    }

    @Test
    void only_changes_are_post_requests() {
        for (HttpRoute route : HttpRoute.ALL) {
            boolean isRead = route.rpc().getFullMethodName().matches(".*/(Get|List|Check|Watch|Backup).*");
            assertThat(route.method()).as(route.path()).isEqualTo(isRead ? HttpMethod.GET : HttpMethod.POST);
            assertThat(route.rpc().getType()).isIn(MethodType.UNARY, MethodType.SERVER_STREAMING);
        }
    }
}
