<?php
// Uses Symfony Lock with phpredis at two nodes, in database 2. The arguments are the addresses and a name for locks.
require 'Symfony/Component/Lock/autoload.php';

use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\Store\RedisStore;

function locks(string $address, int $database): LockFactory
{
    [$host, $port] = explode(':', $address);
    $redis = new Redis();
    $redis->connect($host, (int) $port);
    $redis->select($database);
    return new LockFactory(new RedisStore($redis));
}

function check(string $what, bool $isTrue): void
{
    if (!$isTrue) {
        throw new RuntimeException("not true: $what");
    }
}

$addresses = explode(',', $argv[1]);
$name = $argv[2];
$first = locks($addresses[0], 2)->createLock($name, 600, false);
$second = locks($addresses[1], 2)->createLock($name, 600, false);

check('the first client gets the lock', $first->acquire());
check('the second one does not', !$second->acquire() && !$second->acquireRead());
check('another database has other locks', locks($addresses[1], 3)->createLock($name, 600)->acquire());
$first->refresh(900);
check('the holder can refresh', $first->isAcquired());
$first->release();

check('readers share the lock', $first->acquireRead() && $second->acquireRead());
check('a reader cannot write beside another one', !$first->acquire());
$second->release();
check('the last reader can', $first->acquire());

$first->refresh(2);
check('a waiting client gets the lock when it expires', $second->acquire(true) && !$first->isAcquired());
$second->release();
echo "passed\n";
