package io.holdfast.core.image;

import java.util.AbstractList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;

/**
 * An unmodifiable list that creates each element when it is read. The many records of a snapshot then never exist in
 * memory at the same time.
 *
 * @param <T> the type of the elements
 */
public final class ComputedList<T> extends AbstractList<T> {
    private final int size;
    private final IntFunction<T> element;

    /** Creates a list. The function must always return an equal element for the same index. */
    public ComputedList(int size, IntFunction<T> element) {
        this.size = size;
        this.element = element;
    }

    /** {@return the elements of lists that no longer change, one list after the other} */
    public static <T> List<T> concat(List<List<T>> parts) {
        return new ComputedList<>(parts.stream().mapToInt(List::size).sum(), index -> {
            int part = 0;
            int rest = index;
            while (rest >= parts.get(part).size()) {
                rest -= parts.get(part++).size();
            }
            return parts.get(part).get(rest);
        });
    }

    /** {@return the elements of a list, which the thread that first reads one sorts in place} */
    public static <T> List<T> sortedLater(List<T> elements, Comparator<? super T> order) {
        return new ComputedList<>(elements.size(), new IntFunction<>() {
            private boolean isSorted;

            @Override
            public synchronized T apply(int index) {
                if (!isSorted) {
                    elements.sort(order);
                    isSorted = true;
                }
                return elements.get(index);
            }
        });
    }

    @Override
    public T get(int index) {
        return element.apply(Objects.checkIndex(index, size));
    }

    @Override
    public int size() {
        return size;
    }
}
