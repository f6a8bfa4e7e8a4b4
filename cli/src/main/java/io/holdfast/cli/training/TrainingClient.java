package io.holdfast.cli.training;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;

/**
 * A connection that sends what the usual lock clients of one protocol send. It is no lock client: it does not always
 * wait for its turn, and it does not retry. Texts have one character for each byte. Used by one thread.
 */
public abstract class TrainingClient implements Closeable {
    private static final int TIMEOUT_MILLIS = 60_000;

    private final Socket socket;
    final DataInputStream input;

    TrainingClient(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        input = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    /**
     * {@return a client of a node on this machine}
     *
     * @param protocol the name of the port under {@code bind}
     */
    public static TrainingClient connect(String protocol, int port) throws IOException {
        return switch (protocol) {
            case "http" -> new HttpTraining(port);
            case "redis" -> new RedisTraining(port);
            case "etcd" -> new EtcdTraining(port);
            case "zookeeper" -> new ZooKeeperTraining(port);
            default -> throw new IllegalArgumentException("there is no training client for the port " + protocol);
        };
    }

    /** Sends the requests that acquire and release a lock. Its name has no slash. */
    public abstract void lockAndUnlock(String name) throws IOException;

    final void send(String bytes) throws IOException {
        socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    }

    final String read(int length) throws IOException {
        byte[] bytes = new byte[length];
        input.readFully(bytes);
        return new String(bytes, ISO_8859_1);
    }

    final String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = input.read(); next != '\n'; next = input.read()) {
            if (next < 0) {
                throw new EOFException("the node has closed the connection");
            }
            line.append((char) next);
        }
        return line.toString().strip();
    }

    /** {@return a number as four bytes, the highest first} */
    static String int32(int value) {
        return new String(new char[] {
            (char) (value >>> 24), (char) (value >> 16 & 0xff), (char) (value >> 8 & 0xff), (char) (value & 0xff)
        });
    }

    @Override
    public final void close() throws IOException {
        socket.close();
    }
}
