package io.holdfast.examples.subscriptions;

import io.holdfast.guard.FencingFilter;
import io.holdfast.guard.WriteResult;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/** The client of the service that charges cards. The service has a {@link FencingFilter}, which refuses old tokens. */
final class PaymentGateway {
    private static final int FOUND = 200;

    private final HttpClient http = HttpClient.newHttpClient();
    private final String address;

    PaymentGateway(String address) {
        this.address = address;
    }

    /**
     * {@return whether an invoice is charged}. The service refuses older tokens from now on, so the result is valid
     * until this client charges.
     */
    boolean isCharged(String invoice, long token) throws IOException, InterruptedException {
        return send(request(invoice, token).GET()) == FOUND;
    }

    void charge(String invoice, long token) throws IOException, InterruptedException {
        send(request(invoice, token).POST(HttpRequest.BodyPublishers.noBody()));
    }

    private HttpRequest.Builder request(String invoice, long token) {
        return HttpRequest.newBuilder(URI.create(address + "/charges/" + invoice))
                .header(FencingFilter.HEADER, Long.toString(token));
    }

    private int send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<Void> response = http.send(request.build(), HttpResponse.BodyHandlers.discarding());
        WriteResult.of(response);
        return response.statusCode();
    }
}
