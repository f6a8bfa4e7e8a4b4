package io.holdfast.jepsen.sim.planted;

import io.holdfast.jepsen.sim.SeedSimulation;
import io.holdfast.jepsen.sim.planted.PlantedFault.Break;
import java.io.IOException;
import java.util.List;
import java.util.function.BiFunction;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.description.type.TypeDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.DynamicType;
import net.bytebuddy.dynamic.scaffold.TypeValidation;
import net.bytebuddy.pool.TypePool;

/** Loads all classes of the project again, with changes in some of them. Libraries are shared. */
final class PlantedClassLoader extends ClassLoader {
    private static final String OURS = "io.holdfast.";

    private final List<Break> breaks;
    private final ClassFileLocator files;

    private PlantedClassLoader(List<Break> breaks, ClassLoader parent) {
        super(parent);
        this.breaks = breaks;
        this.files = ClassFileLocator.ForClassLoader.of(parent);
    }

    @SuppressWarnings("unchecked") // SeedSimulation has this type in every class loader
    static BiFunction<Long, Boolean, List<String>> simulation(PlantedFault fault) {
        ClassLoader loader = new PlantedClassLoader(fault.breaks(), SeedSimulation.class.getClassLoader());
        try {
            return (BiFunction<Long, Boolean, List<String>>) loader.loadClass(SeedSimulation.class.getName())
                    .getConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("the simulation cannot be loaded with " + fault.title(), e);
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            return name.startsWith(OURS) ? define(name) : super.loadClass(name, resolve);
        }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
        List<Break> here = breaks.stream().filter(it -> it.type().equals(name)).toList();
        byte[] bytes = here.isEmpty() ? original(name) : changed(name, here);
        return defineClass(name, bytes, 0, bytes.length);
    }

    private byte[] original(String name) throws ClassNotFoundException {
        try {
            return files.locate(name).resolve();
        } catch (IOException | IllegalStateException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private byte[] changed(String name, List<Break> here) {
        TypeDescription type = TypePool.Default.of(files).describe(name).resolve();
        DynamicType.Builder<?> changing =
                new ByteBuddy().with(TypeValidation.DISABLED).redefine(type, files);
        for (Break one : here) {
            changing = changing.visit(
                    Advice.to(one.advice()).on(it -> it.getInternalName().equals(one.method())));
        }
        return changing.make().getBytes();
    }
}
