#!/bin/bash
# Wagtail (Python, Django): content management. Revisions, ranked search and autocomplete, four editors at once.
. "$(dirname "$0")/lib.bash"
from_conda wagtail wagtail=7.3.1 psycopg
begin
export PATH=$APPS_DIR/wagtail/bin:$PATH PYTHONPATH=$HERE PYTHONPYCACHEPREFIX=$APPS_DIR/pyc
must "new site" wagtail start blog .
cat >>blog/settings/base.py <<PY
DATABASES = {'default': {'ENGINE': 'django.db.backends.postgresql', 'NAME': '$DB'}}
INSTALLED_APPS = list(dict.fromkeys(INSTALLED_APPS + ['django.contrib.postgres']))
WAGTAIL_ENABLE_UPDATE_CHECK = False
PY
migrate "migrate" timeout 900 python manage.py migrate
step "editors" timeout 400 python manage.py shell <<'PY'
from web import *
from django.contrib.auth.models import User
from django.test import Client
from home.models import HomePage
from wagtail.models import Page
home = HomePage.objects.get()
pages = [home.add_child(instance=HomePage(title=f'{"Otters swimming" if i < 3 else "Owls"} {i}')) for i in range(12)]
together('publish', lambda i: pages[i].save_revision().publish(), 12)
check('search', lambda: len(Page.objects.search('otter swims')) == 3)
check('autocomplete', lambda: len(Page.objects.autocomplete('ow')) == 9)
check('move', lambda: pages[5].move(pages[0], 'last-child'))
c = Client(); c.force_login(User.objects.create_superuser('admin'))
for p in '/search/?query=owl /admin/ /admin/pages/3/ /admin/pages/search/?q=ott /admin/reports/site-history/ /admin/reports/aging-pages/'.split():
    check(p, lambda: c.get(p).status_code == 200)
done()
PY
step "update_index" timeout 200 python manage.py update_index
finish
