package io.holdfast.acceptance.languages;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** A name server on a loopback address of its own, for which each name has the address 127.0.0.1. Needs root. */
final class NameServer implements AutoCloseable {
    private static final int HEADER_BYTES = 12;

    private final DatagramSocket socket;
    private final Path folder;
    private final Duration delay;
    private final AtomicInteger questions = new AtomicInteger();
    private volatile boolean isSilent;

    NameServer(Path folder, Duration delay) throws IOException {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        InetAddress own = InetAddress.getByName("127.53." + random.nextInt(256) + "." + random.nextInt(1, 255));
        this.socket = new DatagramSocket(new InetSocketAddress(own, 53));
        this.folder = Files.createDirectories(folder);
        this.delay = delay;
        Files.writeString(
                folder.resolve("resolv.conf"),
                "nameserver " + own.getHostAddress() + "\nsearch .\noptions timeout:20 attempts:1\n");
        Files.writeString(folder.resolve("hosts"), "");
        Files.writeString(folder.resolve("nsswitch.conf"), "passwd: files\ngroup: files\nhosts: dns\n");
        Thread.ofPlatform().daemon().start(this::serve);
    }

    static boolean isPossible() throws IOException, InterruptedException {
        return new ProcessBuilder("unshare", "--net", "--mount", "true").start().waitFor() == 0;
    }

    /** {@return the words before a command that must ask this server for each name, also for localhost} */
    List<String> wrapper() {
        return List.of(
                "unshare",
                "--mount",
                "sh",
                "-ec",
                "for file in resolv.conf hosts nsswitch.conf; do mount --bind \"$0/$file\" /etc/$file; done; exec \"$@\"",
                folder.toString());
    }

    /** Answers nothing from now on, like a host that is switched off. */
    void silence() {
        isSilent = true;
    }

    int questions() {
        return questions.get();
    }

    private void serve() {
        try {
            while (true) {
                DatagramPacket question = new DatagramPacket(new byte[512], 512);
                socket.receive(question);
                questions.incrementAndGet();
                if (!isSilent) {
                    Thread.ofVirtual().start(() -> answerLater(question));
                }
            }
        } catch (IOException e) {
            return; // closed
        }
    }

    /** The format is that of RFC 1035, section 4.1. */
    private void answerLater(DatagramPacket question) {
        byte[] asked = question.getData();
        int nameEnd = HEADER_BYTES;
        while (asked[nameEnd] != 0) {
            nameEnd += 1 + asked[nameEnd];
        }
        boolean isForIpv4 = ByteBuffer.wrap(asked).getShort(nameEnd + 1) == 1;
        ByteBuffer answer = ByteBuffer.allocate(600).put(asked, 0, nameEnd + 5);
        answer.putShort(2, (short) 0x8580)
                .putShort(6, (short) (isForIpv4 ? 1 : 0))
                .putInt(8, 0);
        if (isForIpv4) {
            answer.putShort((short) (0xc000 | HEADER_BYTES)).putInt(0x0001_0001).putInt(0);
            answer.putShort((short) 4).putInt(0x7f00_0001);
        }
        try {
            Thread.sleep(delay);
            socket.send(new DatagramPacket(answer.array(), answer.position(), question.getSocketAddress()));
        } catch (IOException | InterruptedException e) {
            return; // closed
        }
    }

    @Override
    public void close() {
        socket.close();
    }
}
