package io.holdfast.jepsen.network;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;

/** One connection through a proxy, with one thread for each direction. */
class Connection {
    private static final int PIECE = 64 * 1024;

    private final NetworkPath path;
    private final Socket client;
    private final Socket server;
    private volatile boolean isLost;
    private volatile boolean isBroken;

    /** Forwards data in one direction until its sender closes the connection. */
    private interface Direction {
        void run() throws IOException, InterruptedException;
    }

    /**
     * Forwards nothing yet.
     *
     * @param path from the host that opened the connection to the other
     * @param client the connection that was accepted
     * @param server the connection to the node
     */
    Connection(NetworkPath path, Socket client, Socket server) {
        this.path = path;
        this.client = client;
        this.server = server;
    }

    NetworkPath path() {
        return path;
    }

    boolean isClosed() {
        return client.isClosed() && server.isClosed();
    }

    /** Forwards data until both directions have ended. */
    void forward(Gate there, Gate back) throws InterruptedException {
        Thread replies = Thread.startVirtualThread(() -> run(server, back, () -> forwardReplies(server, client, back)));
        run(client, there, () -> forwardRequests(client, server, there, back));
        replies.join();
    }

    /** Forwards what the client sends. */
    void forwardRequests(Socket from, Socket to, Gate there, Gate back) throws IOException, InterruptedException {
        forwardPieces(from, to, there);
    }

    /** Forwards what the node sends. */
    void forwardReplies(Socket from, Socket to, Gate back) throws IOException, InterruptedException {
        forwardPieces(from, to, back);
    }

    private void forwardPieces(Socket from, Socket to, Gate gate) throws IOException, InterruptedException {
        InputStream in = from.getInputStream();
        byte[] piece = new byte[PIECE];
        for (int length = in.read(piece); length >= 0; length = in.read(piece)) {
            send(to, piece, length, gate);
        }
    }

    /** Sends data in pieces, each when the gate lets it pass. */
    final void send(Socket to, byte[] data, int length, Gate gate) throws InterruptedException {
        for (int sent = 0, piece; sent < length; sent += piece) {
            piece = Math.min(gate.pieceBytes(PIECE), length - sent);
            if (to.isClosed()) {
                return; // the rest must not use the bandwidth of other connections
            }
            gate.pass(piece);
            if (!isLost) {
                write(to, data, sent, piece);
            }
        }
    }

    private static void write(Socket to, byte[] data, int offset, int length) {
        try {
            to.getOutputStream().write(data, offset, length);
        } catch (IOException e) {
            return; // closed; the sender learns it when that has passed the other gate
        }
    }

    /** The end of a connection passes the gate like data: a host that is cut off does not notice it. */
    private void run(Socket from, Gate gate, Direction direction) {
        try {
            try {
                direction.run();
            } catch (IOException e) {
                isBroken = true;
            }
            gate.pass(0);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (isLost) {
            close(from);
        } else {
            close();
        }
    }

    /** Breaks the connection. Both ends notice it at once, as if a process had been killed. */
    void reset() {
        isBroken = true;
        close();
    }

    /** Ends the connection to the node. For the client it stays open and silent. */
    void lose() {
        isLost = true;
        close(server);
    }

    /**
     * Discards what both ends send from now on, like a firewall that has forgotten the connection.
     *
     * @return false if the connection was silent already
     */
    boolean silence() {
        boolean wasWorking = !isLost;
        isLost = true;
        return wasWorking;
    }

    void close() {
        close(client);
        close(server);
    }

    private void close(Socket socket) {
        try {
            if (isBroken && !socket.isClosed()) {
                socket.setSoLinger(true, 0);
            }
            socket.close();
        } catch (IOException e) {
            return; // it is closed
        }
    }
}
