from datetime import datetime, timedelta, timezone

import holdfast

locks = holdfast.connect()
report_lock = locks.mutex("report", wait=60)


@report_lock
def write_report() -> None:
    print("writing with token", report_lock.held.token)


today = datetime.now(timezone.utc).date()
if locks.lease(f"report/{today}", ttl=timedelta(days=1)):  # at most once a day, on all machines
    write_report()
