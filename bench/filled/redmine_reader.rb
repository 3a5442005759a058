# Reads a path from each line, and answers with a line that holds the page's text.
require './config/environment'
Redmine::DefaultData::Loader.load('en') if Redmine::DefaultData::Loader.no_data?
ActionController::Base.allow_forgery_protection = false
$stdout.sync = true
puts 'ready'
web = nil
$stdin.each_line do |path|
  web ||= ActionDispatch::Integration::Session.new(Rails.application).tap do |session|
    session.post('/login', params: {username: 'user1', password: 'admin'})
  end
  status = web.get(path.strip)
  puts status == 200 ? web.response.body.gsub(/<[^>]*>/, ' ').split.join(' ') : "ERROR #{status}"
end
