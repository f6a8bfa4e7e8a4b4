import os

from sqlalchemy import create_engine
from sqlalchemy.orm import Session

import holdfast
from holdfast.guard import claim, fenced_update

locks = holdfast.connect()
engine = create_engine(os.environ["DATABASE_URL"])


def debit(session: Session, amount: int) -> bool:
    with locks.lock("accounts/1", wait=60, until=session) as held:  # lasts until the commit or the rollback
        balance = claim(session, held, "accounts", where={"id": 1})["balance"]  # earlier holders are refused now
        if balance < amount:
            return False
        fenced_update(session, held, "accounts", {"balance": balance - amount}, where={"id": 1})
        return True


with Session(engine) as session, session.begin():
    is_debited = debit(session, 30)
print("debited" if is_debited else "declined")
