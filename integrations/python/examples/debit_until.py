import os

from sqlalchemy import create_engine, text
from sqlalchemy.orm import Session

import holdfast
from holdfast.guard import fenced_update

locks = holdfast.connect()
engine = create_engine(os.environ["DATABASE_URL"])


def debit(session: Session, amount: int) -> bool:
    with locks.lock("accounts/1", wait=60, until=session) as held:  # lasts until the commit or the rollback
        fenced_update(session, held, "accounts", where={"id": 1})  # from here on, earlier holders are refused
        balance = session.scalar(text("SELECT balance FROM accounts WHERE id = 1"))
        if balance < amount:
            return False
        fenced_update(session, held, "accounts", {"balance": balance - amount}, where={"id": 1})
        return True


with Session(engine) as session, session.begin():
    is_debited = debit(session, 30)
print("debited" if is_debited else "declined")
