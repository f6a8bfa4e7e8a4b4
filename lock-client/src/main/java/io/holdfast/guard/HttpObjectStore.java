package io.holdfast.guard;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.guard.FencedObject.Version;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An object store that speaks the HTTP of S3: {@code HEAD}, conditional {@code PUT}, and the token in the header
 * {@value #TOKEN}. Thread safe.
 *
 * <p>A key is the object's name as it is, not a URL: do not encode it. A key may have any characters, but none of its
 * parts between slashes may be {@code .} or {@code ..}, which servers and proxies resolve to other objects.
 *
 * <p>Does not sign requests. If the store needs signatures, add them to each request, or implement
 * {@link FencedObject.ObjectStore} with its SDK.
 */
public final class HttpObjectStore implements FencedObject.ObjectStore {
    /** The metadata of an object that has its newest token. */
    public static final String TOKEN = "x-amz-meta-fencing-token";

    /** The metadata of an object that has its earlier versions, newest first: {@code ETAG/TOKEN ETAG/TOKEN}. */
    private static final String EARLIER = "x-amz-meta-fencing-earlier";

    /** S3 takes 2 KB of metadata for an object. An ETag has 32 characters and a token up to 19. */
    private static final int MOST_EARLIER = 30;

    private static final Pattern VERSION = Pattern.compile("(\\S+)/(\\d{1,19})(?!\\d)");
    private static final String UNRESERVED = "-._~/";
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;
    private static final int PRECONDITION_FAILED = 412;

    private final HttpClient client;
    private final URI bucket;
    private final UnaryOperator<HttpRequest.Builder> signing;

    /**
     * A store that takes requests as they are.
     *
     * @param client sends the requests
     * @param bucket the URL of the bucket, which ends with a slash
     * @throws IllegalArgumentException if the URL of the bucket does not end with a slash
     */
    public HttpObjectStore(HttpClient client, URI bucket) {
        this(client, bucket, request -> request);
    }

    /**
     * A store that needs more in a request, such as a signature.
     *
     * @param client sends the requests
     * @param bucket the URL of the bucket, which ends with a slash
     * @param signing changes each request before it is sent
     * @throws IllegalArgumentException if the URL of the bucket does not end with a slash
     */
    public HttpObjectStore(HttpClient client, URI bucket, UnaryOperator<HttpRequest.Builder> signing) {
        if (!bucket.isAbsolute() || !bucket.toString().endsWith("/") || bucket.getRawQuery() != null) {
            throw new IllegalArgumentException(
                    "bucket is " + bucket + "; it must be a URL that ends with a slash, such as https://HOST/BUCKET/");
        }
        this.client = client;
        this.bucket = bucket;
        this.signing = signing;
    }

    @Override
    public Optional<Version> look(String key) throws IOException {
        HttpResponse<Void> answer = send(HttpRequest.newBuilder(address(key)).method("HEAD", BodyPublishers.noBody()));
        if (answer.statusCode() == NOT_FOUND) {
            return Optional.empty();
        }
        requireSuccess(answer);
        String etag = answer.headers()
                .firstValue("ETag")
                .orElseThrow(() -> new IOException(
                        answer.uri() + " has no ETag; the store must support conditional writes (If-Match)"));
        return Optional.of(new Version(
                etag,
                token(answer),
                earlier(answer.headers().firstValue(EARLIER).orElse(""))));
    }

    @Override
    public boolean replace(String key, Optional<Version> before, long token, byte[] content) throws IOException {
        HttpRequest.Builder request = HttpRequest.newBuilder(address(key))
                .header(TOKEN, Long.toString(token))
                .PUT(BodyPublishers.ofByteArray(content));
        before.ifPresentOrElse(
                version -> request.header("If-Match", version.etag()).header(EARLIER, earlier(version)),
                () -> request.header("If-None-Match", "*"));
        HttpResponse<Void> answer = send(request);
        int status = answer.statusCode();
        // S3 answers If-Match with 404 if the object was deleted.
        if (status == PRECONDITION_FAILED || status == CONFLICT || (status == NOT_FOUND && before.isPresent())) {
            return false;
        }
        requireSuccess(answer);
        return true;
    }

    /** The versions before the one that replaces the given one, for the metadata. */
    private static String earlier(Version replaced) {
        return Stream.concat(Stream.of(replaced), replaced.earlier().stream())
                .limit(MOST_EARLIER)
                .map(it -> it.etag().replace("\"", "") + '/' + it.token())
                .collect(Collectors.joining(" "));
    }

    private static List<Version> earlier(String metadata) {
        return VERSION.matcher(metadata)
                .results()
                .map(it -> new Version('"' + it.group(1) + '"', Long.parseUnsignedLong(it.group(2))))
                .toList();
    }

    /** The bucket's URL and the key, each byte that could mean something in a URL as a percent sign and its number. */
    private URI address(String key) {
        if (key.isEmpty() || Arrays.stream(key.split("/", -1)).anyMatch(it -> it.equals(".") || it.equals(".."))) {
            throw new IllegalArgumentException("the object's key is \"" + key
                    + "\"; it must not be empty or have \".\" or \"..\" between slashes");
        }
        ByteBuffer bytes;
        try {
            bytes = UTF_8.newEncoder().encode(CharBuffer.wrap(key));
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("the object's key has half of a surrogate pair: \"" + key + '"', e);
        }
        StringBuilder url = new StringBuilder(bucket.toString());
        while (bytes.hasRemaining()) {
            int next = Byte.toUnsignedInt(bytes.get());
            boolean isPlain = (next >= 'a' && next <= 'z')
                    || (next >= 'A' && next <= 'Z')
                    || (next >= '0' && next <= '9')
                    || UNRESERVED.indexOf(next) >= 0;
            url.append(
                    isPlain
                            ? Character.toString(next)
                            : "%" + HexFormat.of().withUpperCase().toHexDigits((byte) next));
        }
        return URI.create(url.toString());
    }

    private static long token(HttpResponse<Void> answer) throws IOException {
        try {
            return answer.headers().firstValueAsLong(TOKEN).orElse(0);
        } catch (NumberFormatException e) {
            throw new IOException(answer.uri() + " has no number in its metadata " + TOKEN, e);
        }
    }

    private HttpResponse<Void> send(HttpRequest.Builder request) throws IOException {
        try {
            return client.send(signing.apply(request).build(), BodyHandlers.discarding());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted before the store answered", e);
        }
    }

    private static void requireSuccess(HttpResponse<Void> answer) throws IOException {
        if (answer.statusCode() / 100 != 2) {
            throw new IOException(answer.request().method() + " " + answer.uri() + ": status " + answer.statusCode());
        }
    }
}
