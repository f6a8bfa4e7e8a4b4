package io.holdfast.guard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.holdfast.guard.FencedObject.Version;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Against an HTTP server with the conditional writes and the ETags of S3. */
class FencedObjectTest {
    private final TestBucket bucket = new TestBucket();
    private final HttpObjectStore store = new HttpObjectStore(HttpClient.newHttpClient(), bucket.url());

    @AfterEach
    void stop() {
        bucket.close();
    }

    private WriteResult write(long token, String content) throws IOException {
        return FencedObject.of(store, "video").write(token, content.getBytes(UTF_8));
    }

    @Test
    void an_older_token_is_refused_and_the_object_stays() throws IOException {
        FencedObject video = new FencedObject(store, "renders/17.mp4", WritesPerGrant.ONE);
        assertThat(Refusals.isAccepted(() -> video.write(200, "new".getBytes(UTF_8))))
                .isTrue();

        assertThat(Refusals.refusalOf(() -> video.write(100, "late".getBytes(UTF_8))))
                .contains(new Refusals.Stale("renders/17.mp4", 100, OptionalLong.of(200)));
        assertThat(Refusals.isAccepted(() -> video.write(200, "again".getBytes(UTF_8))))
                .isFalse();
        assertThat(Refusals.isAccepted(() -> video.write(300, "newer".getBytes(UTF_8))))
                .isTrue();
        assertThat(bucket.written).containsExactly("new", "newer");
    }

    @Test
    void a_holder_writes_several_times_and_may_restore_an_earlier_content() throws IOException {
        for (String status : List.of("RUNNING 200", "PAUSED 200", "RUNNING 200", "RUNNING 200", "DONE 200")) {
            write(200, status).orElseThrow();
        }
        assertThat(Refusals.isAccepted(() -> write(100, "late"))).isFalse();
        assertThat(bucket.written).endsWith("PAUSED 200", "RUNNING 200", "DONE 200");
    }

    @Test
    void a_late_write_cannot_follow_a_newer_one_that_left_the_etag_as_it_was() throws IOException {
        write(100, "DONE").orElseThrow();
        bucket.beforeRequest = method -> {
            if (method.equals("PUT")) { // the writer with token 150 has read the token and is late
                bucket.beforeRequest = next -> {};
                assertThatExceptionOfType(IOException.class)
                        .isThrownBy(() -> write(200, "DONE"))
                        .withMessageContaining("same ETag");
                try {
                    write(200, "RUNNING").orElseThrow();
                } catch (IOException e) {
                    throw new AssertionError(e);
                }
                assertThatExceptionOfType(IOException.class).isThrownBy(() -> write(200, "DONE"));
            }
        };
        assertThat(Refusals.refusalOf(() -> write(150, "late")))
                .contains(new Refusals.Stale("video", 150, OptionalLong.of(200)));
        assertThat(bucket.written).containsExactly("DONE", "RUNNING");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "report#1.pdf",
                "why?.txt",
                "my report.pdf",
                "100%.txt",
                "a%20b",
                "a+b",
                "render:17.mp4",
                "/first",
                "//127.0.0.1:1/x",
                "http://127.0.0.1:1/y",
                "Größe/\uD83C\uDFAC",
                "..a/b.."
            })
    void each_key_is_an_object_of_its_own_in_the_bucket(String key) throws IOException {
        FencedObject object = FencedObject.of(store, key);
        object.write(200, key.getBytes(UTF_8)).orElseThrow();
        assertThat(Refusals.isAccepted(() -> object.write(100, key.getBytes(UTF_8))))
                .isFalse();
        assertThat(bucket.keys()).containsExactly(TestBucket.PATH + key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "../x", "a/../../x", "a/./x", "a/..", "\uD83C"})
    void a_key_that_could_name_another_object_is_refused(String key) {
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> store.look(key))
                .withMessageContaining("key");
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> store.replace(key, Optional.empty(), 1, new byte[0]));
        assertThat(bucket.keys()).isEmpty();
    }

    @Test
    void a_bucket_without_a_slash_at_its_end_is_refused() {
        URI other = URI.create("http://127.0.0.1:1/bucket");
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> new HttpObjectStore(HttpClient.newHttpClient(), other))
                .withMessageContaining("ends with a slash");
    }

    @Test
    void a_store_that_cannot_write_on_a_condition_is_an_error() throws IOException {
        bucket.etagPrefix = "W/";
        write(100, "one").orElseThrow();
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> write(200, "two"))
                .withMessageContaining("weak");
        assertThat(Refusals.isAccepted(() -> write(50, "late"))).isFalse();

        bucket.isRefusing = true;
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> FencedObject.of(store, "other").write(100, new byte[0]))
                .withMessageContaining("If-None-Match");
        assertThat(bucket.conflicts).isEqualTo(8);
    }

    @Test
    void a_write_that_an_sdk_sends_twice_after_a_lost_reply_is_accepted() throws IOException {
        FencedObject.ObjectStore sdk = new FencedObject.ObjectStore() {
            @Override
            public Optional<Version> look(String key) throws IOException {
                return store.look(key);
            }

            @Override
            public boolean replace(String key, Optional<Version> before, long token, byte[] content)
                    throws IOException {
                boolean isDone = store.replace(key, before, token, content); // the reply is lost
                return store.replace(key, before, token, content) && isDone;
            }
        };
        for (WritesPerGrant policy : WritesPerGrant.values()) {
            FencedObject object = new FencedObject(sdk, policy.name(), policy);
            assertThat(Refusals.isAccepted(() -> object.write(200, "new".getBytes(UTF_8))))
                    .isTrue();
        }
        assertThat(bucket.written).hasSize(2);
    }

    @Test
    void many_writers_write_in_the_order_of_their_tokens() throws Exception {
        List<Long> accepted = Crowd.write(8, 300, () -> new Crowd.Writer() {
            private final FencedObject object = FencedObject.of(store, "log");

            @Override
            public boolean write(long token) throws IOException {
                return Refusals.isAccepted(
                        () -> object.write(token, Long.toString(token).getBytes(UTF_8)));
            }

            @Override
            public void close() {}
        });

        assertThat(bucket.written)
                .containsExactlyElementsOf(
                        accepted.stream().map(String::valueOf).toList());
        assertThat(bucket.conflicts).isPositive();
    }
}
