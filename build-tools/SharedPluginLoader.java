import java.net.URL;
import java.net.URLClassLoader;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets all compilations in one Maven process share the classes of Error Prone.
 *
 * <p>By default, javac loads its plugins again for each compilation, and the JVM then compiles their code again too.
 * That takes half the time of the lint. The option {@code -XDprocloader} of javac names this class, and
 * {@code maven-options} puts it on the class path. If javac does not find it, the lint is only slower.
 */
@SuppressWarnings("DefaultPackage")
public final class SharedPluginLoader extends ClassLoader {
    private static final Map<String, ClassLoader> BY_PATH = new ConcurrentHashMap<>();

    /** Called by javac, with its processor path. */
    public SharedPluginLoader(URL[] path, ClassLoader parent) {
        super(BY_PATH.computeIfAbsent(Arrays.toString(path), unused -> new URLClassLoader(path, parent)));
    }
}
