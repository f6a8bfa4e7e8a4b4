package io.holdfast.tinyport;

import io.holdfast.core.command.Outcome;
import io.holdfast.core.keyspace.Budget;
import io.holdfast.core.keyspace.HostedKeyspace;
import io.holdfast.core.keyspace.KeyspaceLocks;
import io.holdfast.core.keyspace.KeyspaceType;
import io.holdfast.core.model.Bytes;
import io.holdfast.core.model.FencingToken;
import io.holdfast.core.model.LeaseOwner;
import io.holdfast.core.model.LockName;
import io.holdfast.port.OpenPort;
import io.holdfast.port.PortClient;
import io.holdfast.port.PortContext;
import io.holdfast.port.PortSetting;
import io.holdfast.port.ProtocolPort;
import io.holdfast.port.RequestClass;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.LineBasedFrameDecoder;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A complete port in one file, written against the module port-api alone.
 *
 * <p>A client sends a line with the name of a lock, and gets its token or {@code held}. It keeps the lock until an
 * operator revokes it. All clients get the line {@code ! NAME} for each grant.
 *
 * @param name the name of the port and its keyspace
 * @param featureLevel the level that its commands need
 */
public record TinyPort(String name, int featureLevel) implements ProtocolPort, KeyspaceType {
    private static final PortSetting<Long> MAX_LINE =
            new PortSetting.Size("max-line", "100B", "10B", "1MiB", "Maximum length of a line.");

    @Override
    public KeyspaceType keyspace() {
        return this;
    }

    @Override
    public String id() {
        return name;
    }

    @Override
    public String protocol() {
        return "Tiny";
    }

    @Override
    public int portOffset() {
        return 40;
    }

    @Override
    public List<PortSetting<?>> settings() {
        return List.of(MAX_LINE);
    }

    @Override
    public Bytes refuse(Refusal refusal, String message) {
        return Bytes.replacingInvalid(refusal + " " + message);
    }

    @Override
    public OpenPort open(PortContext node) {
        ChannelGroup clients = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
        return new OpenPort() {
            @Override
            public void serve(Channel channel, PortClient client) {
                clients.add(channel);
                channel.pipeline()
                        .addLast(new LineBasedFrameDecoder(node.get(MAX_LINE).intValue()), new Lines(client));
            }

            @Override
            public boolean hasSubscribers() {
                return !clients.isEmpty();
            }

            @Override
            public void onMessage(Bytes message) {
                if (message.latin1().equals("! bug")) {
                    throw new IllegalStateException("planted");
                }
                var unused = clients.writeAndFlush(line(message));
            }
        };
    }

    private static ByteBuf line(Bytes text) {
        return Unpooled.wrappedBuffer(text.toArray(), new byte[] {'\n'});
    }

    private static final class Lines extends SimpleChannelInboundHandler<ByteBuf> {
        private final PortClient node;

        Lines(PortClient node) {
            this.node = node;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf line) {
            Bytes lock = Bytes.of(ByteBufUtil.getBytes(line));
            var unused = node.submit(caller -> lock, RequestClass.OTHER).whenComplete((reply, unknown) -> {
                var unusedToo = unknown == null ? context.writeAndFlush(line(reply)) : context.close();
            });
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable tooLong) {
            node.limits().tooLarge();
            var unused = context.close();
        }
    }

    @Override
    public Loader loader(KeyspaceLocks locks) {
        return new Keys(locks);
    }

    /** The token of each lock that a client of this port holds. */
    private static final class Keys implements HostedKeyspace, Loader {
        private final KeyspaceLocks locks;
        private final SortedMap<String, String> tokens = new TreeMap<>();
        private SortedMap<String, Optional<String>> changes = new TreeMap<>();

        Keys(KeyspaceLocks locks) {
            this.locks = locks;
        }

        @Override
        public void add(String id, String content) {
            tokens.put(id, content);
        }

        @Override
        public HostedKeyspace finish() {
            return this;
        }

        @Override
        public Outcome.KeyspaceReply execute(long leaseTimeNanos, Bytes command, Budget budget) {
            String key = command.latin1();
            if (!key.matches("[a-z]{1,20}")) {
                return new Outcome.KeyspaceReply(new Bytes("invalid"));
            }
            if (key.equals("crash")) { // stands for a bug that the keyspace has caught
                return new Outcome.KeyspaceReply(
                        new Bytes("failed"), List.of(), false, Optional.of(new IllegalStateException("planted")));
            }
            LockName lock = new LockName(key);
            if (tokens.containsKey(key) || locks.otherOwner(lock).isPresent()) {
                return new Outcome.KeyspaceReply(new Bytes("held"));
            }
            FencingToken token = locks.nextToken();
            String reply = Long.toString(token.value());
            tokens.put(key, reply);
            changes.put(key, Optional.of(reply));
            locks.grant(lock, token, new LeaseOwner.OneShot("tiny"), "", "", KeyspaceLocks.NO_DEADLINE);
            return new Outcome.KeyspaceReply(new Bytes(reply), List.of(new Bytes("! " + key)), false);
        }

        @Override
        public void holdEnded(LockName lock) {
            tokens.remove(lock.value());
            changes.put(lock.value(), Optional.empty());
        }

        @Override
        public long bytes() {
            return 200L * tokens.size();
        }

        @Override
        public int changeCount() {
            return changes.size();
        }

        @Override
        public SortedMap<String, Optional<String>> takeChanges() {
            SortedMap<String, Optional<String>> taken = changes;
            changes = new TreeMap<>();
            return taken;
        }

        @Override
        public Iterable<Map.Entry<String, String>> records() {
            return tokens.entrySet();
        }

        @Override
        public long digest() {
            return tokens.hashCode();
        }
    }
}
