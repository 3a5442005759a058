"""Django as an application uses it: migrations, the ORM, inspectdb. Prints what it sees; see orms.sh."""
import datetime
import decimal
import io
import sys

import django
from django.conf import settings
from django.core.management import call_command
from django.db import IntegrityError, connection, models, transaction
from django.db.models import Avg, Count, Exists, F, OuterRef, Q, Subquery, Sum
from django.db.models.functions import ExtractYear, Lower, TruncMonth

APPS = ["contenttypes", "auth", "admin", "sessions", "sites", "flatpages", "redirects"]
settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "127.0.0.1", "PORT": sys.argv[1],
                           "USER": "postgres", "NAME": sys.argv[2]}},
    INSTALLED_APPS=["django.contrib." + app for app in APPS],
    USE_TZ=True, SITE_ID=1, SECRET_KEY="test", DEFAULT_AUTO_FIELD="django.db.models.AutoField")
django.setup()


class Author(models.Model):
    name = models.CharField(max_length=50, unique=True)
    born = models.DateField(null=True)

    class Meta:
        app_label = "shop"
        indexes = [models.Index(Lower("name"), name="author_lower")]


class Book(models.Model):
    author = models.ForeignKey(Author, models.CASCADE)
    title = models.TextField(db_index=True)
    price = models.DecimalField(max_digits=6, decimal_places=2)
    stock = models.PositiveIntegerField(default=0)
    published = models.DateTimeField()
    extra = models.JSONField(default=dict)

    class Meta:
        app_label = "shop"
        indexes = [models.Index(fields=["-published"], include=["price"], name="book_newest")]
        constraints = [models.UniqueConstraint(fields=["title"], condition=Q(stock__gt=0), name="one_in_stock")]


def command(*args, **options):
    out = io.StringIO()
    call_command(*args, stdout=out, **options)
    return out.getvalue()


def migrate():
    print(command("migrate").count("OK"), "migrations")
    with connection.schema_editor() as editor:
        editor.create_model(Author)
        editor.create_model(Book)


def users():
    from django.contrib.auth.models import Group, Permission, User
    user = User.objects.create_user("ann")
    group = Group.objects.create(name="editors")
    group.permissions.set(Permission.objects.filter(codename__startswith="change_"))
    user.groups.add(group)
    print(sorted(user.get_all_permissions()))
    print(group.delete()[0])


def writes():
    authors = Author.objects.bulk_create(Author(name=name) for name in ["Le Guin", "Lem", "Banks"])
    start = datetime.datetime(2020, 11, 20, tzinfo=datetime.timezone.utc)
    books = Book.objects.bulk_create(
        Book(author=authors[i % 2], title=f"Book {i}", price=decimal.Decimal(i) / 4, stock=i % 3,
             published=start + datetime.timedelta(days=20 * i), extra={"n": i, "tags": ["a", str(i)]})
        for i in range(6))
    for book in books:
        book.price += 1
    Book.objects.bulk_update(books, ["price"])
    print(Book.objects.filter(author__name="Lem").update(stock=F("stock") * 2))
    print(Author.objects.update_or_create(name="Lem", defaults={"born": datetime.date(1921, 9, 12)})[1])
    Author.objects.bulk_create([Author(name="Lem")], ignore_conflicts=True)


def queries():
    books = Book.objects.order_by("id").values_list("id", flat=True)
    own = Book.objects.filter(author=OuterRef("pk"))
    for query in [
        books.filter(title__icontains="OK 2"), books.filter(title__regex="[45]$"), books.filter(extra__n__gte=4),
        books.filter(extra__contains={"tags": ["3"]}), books.filter(extra__has_key="n")[2:4],
        books.filter(published__week_day=6), books.filter(published__date__gt=datetime.date(2021, 2, 1)),
        Author.objects.filter(~Exists(own)).values_list("name"),
        Author.objects.annotate(top=Subquery(own.order_by("-price").values("title")[:1])).order_by("id").values("top"),
        Book.objects.values(year=ExtractYear("published")).annotate(n=Count("id", filter=Q(stock=0))).order_by("year"),
        Book.objects.order_by("author", "-price").distinct("author").values_list("author__name", "title"),
        (str(b.month) for b in Book.objects.annotate(month=TruncMonth("published")).order_by("id").iterator(2)),
    ]:
        print(list(query))
    print(Book.objects.aggregate(Sum("price"), Avg("stock")))


def constraints():
    with transaction.atomic():
        Book.objects.filter(id=1).update(author_id=50)
        Author.objects.create(id=50, name="Late")
        connection.check_constraints()
    for change in [{"author_id": 99}, {"title": "Book 1"}]:
        try:
            with transaction.atomic():
                Book.objects.filter(id=3).update(**change)
                print("written")
        except IntegrityError as error:
            print(error)


def alter():
    def field(name, made):
        made.set_attributes_from_name(name)
        made.model = Book
        return made

    text = field("pages", models.CharField(max_length=5, default="12", db_index=True))
    number = field("length", models.IntegerField(null=True))
    with connection.schema_editor() as editor:
        editor.add_field(Book, text)
    with connection.schema_editor() as editor:
        editor.alter_field(Book, text, number)
        editor.alter_field(Book, Book._meta.get_field("id"), field("id", models.BigAutoField(primary_key=True)))
        editor.alter_unique_together(Book, [], [("author", "published")])
    print([(b.id, b.length) for b in Book.objects.raw("SELECT * FROM shop_book ORDER BY id")])


def inspect():
    print(command("inspectdb", "auth_user_groups", "shop_author", "shop_book").split("import models")[1])
    with connection.cursor() as cursor:
        for table in ["shop_author", "shop_book"]:
            for name, c in sorted(connection.introspection.get_constraints(cursor, table).items()):
                print(name, c["columns"], c["unique"], c["foreign_key"], c.get("orders"), c["definition"])


def undo():
    command("flush", interactive=False)
    print(sum(command("migrate", app, "zero").count("OK") for app in APPS), "undone")
    print(connection.introspection.table_names())


for step in [migrate, users, writes, queries, constraints, alter, inspect, undo]:
    print("--", step.__name__)
    step()
