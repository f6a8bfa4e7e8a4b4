package io.holdfast.examples.video;

import com.zaxxer.hikari.HikariDataSource;
import io.holdfast.client.HeldLock;
import io.holdfast.client.HoldfastClient;
import io.holdfast.client.HoldfastException;
import io.holdfast.client.LockInfo;
import io.holdfast.client.LockRequest;
import io.holdfast.client.RenewalTerms;
import io.holdfast.examples.Surroundings;
import io.holdfast.guard.FencedUpdate;
import io.holdfast.guard.StaleTokenException;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.DataSource;

/**
 * Renders videos from a queue in the database. If a render hangs, another worker renders the video, and the database
 * refuses the late result.
 */
public final class RenderWorker {
    private static final FencedUpdate RENDER =
            FencedUpdate.of("renders").set("file = ?").where("video_id = ?");

    /** Selects a video on which no worker works. Videos whose worker has lost the lock come first. */
    private static final String NEXT = """
        SELECT video_id, seconds FROM renders
        WHERE file IS NULL AND NOT 'videos/' || video_id = ANY (?)
        ORDER BY last_fencing_token, random() LIMIT 1
        """;

    private final HoldfastClient client;
    private final DataSource database;
    private final VideoEncoder encoder;
    private final Duration lease;
    private volatile boolean isOpen = true; // until stdin ends

    RenderWorker(HoldfastClient client, DataSource database, VideoEncoder encoder, Duration lease) {
        this.client = client;
        this.database = database;
        this.encoder = encoder;
        this.lease = lease;
    }

    /** Renders a video, unless another worker renders it or has rendered it. */
    void render(Video video) throws SQLException, InterruptedException {
        LockRequest request = LockRequest.of("videos/" + video.id()).withTtl(lease);
        // The lease is renewed only as long as the encoder reports progress.
        RenewalTerms terms = RenewalTerms.PLAIN.withProgressWithin(lease);
        try (HeldLock held = client.locks().hold(request, terms)) {
            if (begin(video, held.token())) {
                String file = encoder.encode(video, held::progress);
                try (Connection connection = database.getConnection()) {
                    RENDER.execute(connection, held.token(), file, video.id());
                }
            }
        }
    }

    /** {@return whether the video is not rendered yet}. Earlier holders of the lock cannot store a result any more. */
    private boolean begin(Video video, long token) throws SQLException {
        try (Connection connection = database.getConnection();
                PreparedStatement look =
                        connection.prepareStatement("SELECT 1 FROM renders WHERE file IS NULL AND video_id = ?")) {
            var _ = RENDER.claim(connection, token, video.id()).orElseThrow();
            look.setInt(1, video.id());
            return look.executeQuery().next();
        }
    }

    private Optional<Video> next() throws SQLException, InterruptedException {
        Object[] inWork =
                client.list("videos/", false).stream().map(LockInfo::name).toArray();
        try (Connection connection = database.getConnection();
                PreparedStatement next = connection.prepareStatement(NEXT)) {
            next.setArray(1, connection.createArrayOf("text", inWork));
            ResultSet rows = next.executeQuery();
            return rows.next() ? Optional.of(new Video(rows.getInt(1), rows.getInt(2))) : Optional.empty();
        }
    }

    private void work() {
        while (isOpen) {
            try {
                Optional<Video> next = next();
                if (next.isPresent()) {
                    render(next.get());
                } else {
                    Thread.sleep(ThreadLocalRandom.current().nextInt(1_000));
                }
            } catch (HoldfastException.NotAcquired e) {
                // Another worker was faster; there are other videos.
            } catch (HoldfastException | StaleTokenException | SQLException e) {
                System.out.println("result not stored: " + e.getMessage());
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    /** Works until stdin ends. */
    public static void main(String[] arguments) throws IOException {
        int workers = Integer.parseInt(Surroundings.required("WORKERS"));
        Duration lease = Surroundings.lease();
        VideoEncoder encoder =
                new VideoEncoder(Integer.parseInt(Surroundings.required("SPEED")), lease.multipliedBy(3));
        try (HoldfastClient client = Surroundings.holdfast();
                HikariDataSource database = Surroundings.database();
                ExecutorService threads = Executors.newFixedThreadPool(workers)) {
            RenderWorker worker = new RenderWorker(client, database, encoder, lease);
            for (int i = 0; i < workers; i++) {
                threads.execute(worker::work);
            }
            System.in.transferTo(System.out);
            worker.isOpen = false;
        }
    }
}
