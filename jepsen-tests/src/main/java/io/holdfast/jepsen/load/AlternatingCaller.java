package io.holdfast.jepsen.load;

import java.util.List;
import java.util.Random;

/** Chooses one of several callers for each acquire, so that a run with few clients uses all of them. */
final class AlternatingCaller implements LockCaller {
    private final List<LockCaller> callers;
    private final Random random;
    private LockCaller current;

    AlternatingCaller(List<LockCaller> callers, Random random) {
        this.callers = List.copyOf(callers);
        this.random = random;
        this.current = callers.getFirst();
    }

    @Override
    public Result acquire(Request request) {
        current = callers.get(random.nextInt(callers.size()));
        return current.acquire(request);
    }

    @Override
    public Holders read(String lock) {
        return current.read(lock);
    }

    @Override
    public Result renew() {
        return current.renew();
    }

    @Override
    public Result release() {
        return current.release();
    }
}
