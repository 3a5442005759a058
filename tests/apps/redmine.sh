#!/bin/bash
# Redmine (Ruby, ActiveRecord): project management. Its migrations, four users at once, its pages, a dump of its schema.
. "$(dirname "$0")/lib.bash"
from_debian redmine redmine
system_libraries ruby-pg $(apt-cache depends -i redmine | awk '/^  Depends: ruby/ {print $2}')
begin
cp -a "$APPS_DIR/redmine/usr/share/redmine" app && cd app || exit 1
find . -type l -delete
mkdir -p instances/default/config
echo "production: {adapter: postgresql, database: $DB}" >instances/default/config/database.yml
sed -i "s|/usr/share/redmine|$PWD|" Gemfile
export RAILS_ENV=production REDMINE_LANG=en SECRET_KEY_BASE=only-for-this-test
must "bundle" bundle install --local
migrate "db:migrate" timeout 900 bundle exec rake db:migrate
must "default data" timeout 300 bundle exec rake redmine:load_default_data
step "users" timeout 400 bundle exec ruby -r./config/environment - <<'RB'
admin = User.find_by_login('admin')
project = Project.create!(name: 'Demo', identifier: 'demo')
ActiveJob::Base.queue_adapter = :test
4.times.map do |t|
  Thread.new do
    5.times do |i|
      issue = Issue.create!(project: project, tracker: project.trackers.first, author: admin, subject: "Otter #{t} #{i}").reload
      issue.init_journal(admin, 'seen')
      issue.update!(done_ratio: 50)
    end
  end
end.each(&:join)
raise 'journals' unless Journal.count == 20
Version.create!(project: project, name: 'v1')
raise 'a login twice' unless User.new(login: 'ADMIN').tap(&:valid?).errors.key?(:login)
web = ActionDispatch::Integration::Session.new(Rails.application)
%w[/projects/demo /issues?group_by=status /issues/1 /activity /projects/demo/roadmap /projects/demo/issues/report /search?q=otter].each do |path|
  raise path unless web.get(path) == 200
end
raise 'search' unless web.response.body.include?('Results (20)')
RB
step "db:schema:dump" timeout 300 bundle exec rake db:schema:dump "SCHEMA=$WORK/schema.rb"
finish
