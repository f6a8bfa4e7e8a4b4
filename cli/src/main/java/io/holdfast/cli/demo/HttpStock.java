package io.holdfast.cli.demo;

import io.holdfast.guard.FencingFilter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.Optional;

/** An HTTP client for the {@link StockService} of the demo. */
final class HttpStock implements Stock {
    private static final int OK = 200;

    private final HttpClient client = HttpClient.newHttpClient();
    private final String address;

    HttpStock(String address) {
        this.address = address;
    }

    @Override
    public void create() {}

    @Override
    public void drop() {}

    @Override
    public String guard() {
        return "a FencingFilter in an HTTP service";
    }

    @Override
    public void set(int amount) {
        send(request(StockService.OPEN).PUT(BodyPublishers.ofString(Integer.toString(amount))));
    }

    @Override
    public int amount() {
        return Integer.parseInt(send(request(StockService.OPEN)).body());
    }

    @Override
    public int look(long token, boolean isGuarded) {
        return Integer.parseInt(send(withToken(token, isGuarded)).body());
    }

    @Override
    public Optional<String> sell(long token, boolean isGuarded) {
        HttpResponse<String> response = send(withToken(token, isGuarded).POST(BodyPublishers.noBody()));
        return response.statusCode() == OK
                ? Optional.empty()
                : Optional.of(response.statusCode() + " " + response.body().strip());
    }

    private HttpRequest.Builder withToken(long token, boolean isGuarded) {
        return request(isGuarded ? StockService.GUARDED : StockService.OPEN)
                .header(FencingFilter.HEADER, Long.toString(token));
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(address + path));
    }

    private HttpResponse<String> send(HttpRequest.Builder request) {
        try {
            return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException("the service with the stock does not answer", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    @Override
    public void close() {}
}
