package io.holdfast.jepsen.process;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.dynamic.ClassFileLocator;

/** Creates an agent that changes classes in the JVM of a node when they are loaded. */
public final class AgentJar {
    private AgentJar() {}

    /**
     * Adds an agent.
     *
     * @param java how a process is started without the agent
     * @param jar the file to write
     * @param agent the class with {@code premain}
     * @param others classes that it brings along
     * @return how a process is started with the agent
     */
    public static JavaCommand in(JavaCommand java, Path jar, Class<?> agent, List<Class<?>> others) {
        var manifest = new Manifest();
        Attributes entries = manifest.getMainAttributes();
        entries.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        entries.putValue("Premain-Class", agent.getName());
        entries.putValue("Can-Redefine-Classes", "true");
        entries.put(Attributes.Name.CLASS_PATH, whereIs(ByteBuddy.class).toString());
        try (OutputStream file = Files.newOutputStream(jar);
                var out = new JarOutputStream(file, manifest)) {
            add(agent, out);
            for (Class<?> other : others) {
                add(other, out);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + jar, e);
        }
        return java.with("-javaagent:" + jar);
    }

    private static void add(Class<?> one, JarOutputStream out) throws IOException {
        String name = one.getName().replace('.', '/') + ".class";
        out.putNextEntry(new JarEntry(name));
        out.write(ClassFileLocator.ForClassLoader.read(one));
        out.closeEntry();
        for (Class<?> inner : one.getDeclaredClasses()) {
            add(inner, out);
        }
    }

    /** {@return the jar or folder that contains a class} */
    public static URI whereIs(Class<?> one) {
        try {
            return one.getProtectionDomain().getCodeSource().getLocation().toURI();
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }
}
