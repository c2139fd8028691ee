# A client of one PostgreSQL server. On the path "primary", it reads only if that is no standby.
import json
import sys

import psycopg2
from psycopg2.errors import ReadOnlySqlTransaction

# A primary's term is its timeline, with which the names of its WAL files begin.
ROLE = """SELECT CASE WHEN pg_is_in_recovery() THEN 'follower'
          ELSE 'leader ' || ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int END"""


def perform(cursor, op):
    if op["f"] == "write":
        cursor.execute("INSERT INTO kv VALUES (%(key)s, %(value)s) ON CONFLICT (k) DO UPDATE SET v = %(value)s", op)
    elif op["f"] == "role":
        cursor.execute(ROLE)
        op["value"] = cursor.fetchone()[0]
    else:
        cursor.execute("SELECT pg_is_in_recovery(), (SELECT v FROM kv WHERE k = %(key)s)", op)
        standby, op["value"] = cursor.fetchone()
        if standby and op["path"] == "primary":
            raise ReadOnlySqlTransaction("not the primary")


db = None
for line in sys.stdin:
    op = json.loads(line)
    op["type"] = "fail"
    try:
        if db is None or db.closed:
            db = psycopg2.connect(host=sys.argv[1], user="postgres", connect_timeout=2)
            db.autocommit = True
        op["type"] = "info"
        perform(db.cursor(), op)
        op["type"] = "ok"
    except psycopg2.Error as error:
        op["error"] = str(error).splitlines()[0]
        if isinstance(error, ReadOnlySqlTransaction):
            op["type"] = "fail"
    print(json.dumps(op), flush=True)
