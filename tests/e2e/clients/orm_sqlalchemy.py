"""SQLAlchemy as an application uses it: create, unit of work, reflect. Prints what it sees; see orms.sh."""
import sys
import warnings
from typing import Any

import sqlalchemy as sa
from sqlalchemy import orm
from sqlalchemy.dialects import postgresql as pg

warnings.filterwarnings("ignore", "Skipped unsupported reflection of expression-based index")
engine = sa.create_engine(f"postgresql://postgres@127.0.0.1:{sys.argv[1]}/{sys.argv[2]}", future=True)
Base: Any = orm.declarative_base()


class Customer(Base):
    __tablename__ = "customers"
    id = sa.Column(sa.Integer, primary_key=True)
    email = sa.Column(sa.String(80), nullable=False, unique=True)
    active = sa.Column(sa.Boolean, server_default=sa.true())
    tags = sa.Column(pg.ARRAY(sa.Text))
    profile = sa.Column(pg.JSONB)
    orders = orm.relationship("Order", cascade="all, delete-orphan", order_by="Order.id")
    __table_args__ = (sa.Index("active_email", sa.func.lower(email), unique=True, postgresql_where=active),)


class Order(Base):
    __tablename__ = "orders"
    id = sa.Column(sa.BigInteger, sa.Identity(start=10), primary_key=True)
    customer_id = sa.Column(sa.ForeignKey("customers.id", deferrable=True, initially="DEFERRED"), index=True)
    amount = sa.Column(sa.Integer, sa.CheckConstraint("amount > 0"))
    price = sa.Column(sa.Numeric(8, 2))
    total = sa.Column(sa.Numeric, sa.Computed("amount * price"))
    placed = sa.Column(sa.DateTime(timezone=True), server_default=sa.func.now())
    __table_args__ = (sa.Index("large", placed.desc(), postgresql_where=amount > 9, postgresql_include=["price"]),)


Base.metadata.create_all(engine)
with orm.Session(engine) as session:
    session.add_all(
        Customer(email=f"c{i}@example.org", tags=["a", str(i)], profile={"level": i},
                 orders=[Order(amount=n + 1, price=2.5) for n in range(i)]) for i in range(4))
    session.commit()
    customer = session.query(Customer).filter(Customer.profile["level"].as_integer() == 3).with_for_update().one()
    customer.orders[0].amount = 10
    del customer.orders[1]
    session.delete(session.query(Customer).filter(Customer.tags.contains(["1"])).one())
    try:
        with session.begin_nested():
            session.add(Customer(email="C0@example.org"))
    except sa.exc.IntegrityError as error:
        print(error.orig)
    upsert = pg.insert(Customer).values(email="C2@example.org")
    session.execute(upsert.on_conflict_do_update(index_elements=[sa.func.lower(Customer.email)],
                                                 index_where=Customer.active, set_={"email": upsert.excluded.email}))
    session.commit()
    for customer in session.query(Customer).options(orm.joinedload(Customer.orders)).order_by(Customer.id).limit(5):
        print(customer.email, [(o.id, o.total) for o in customer.orders])

reflected = sa.MetaData()
reflected.reflect(engine)
inspector = sa.inspect(engine)
print(inspector.get_schema_names().count("public"), sorted(inspector.get_sequence_names()), inspector.get_view_names())
for table in reflected.sorted_tables:
    print(sa.schema.CreateTable(table).compile(engine))
    print(*inspector.get_indexes(table.name), sep="\n")
reflected.drop_all(engine)
print(sa.inspect(engine).get_table_names())
