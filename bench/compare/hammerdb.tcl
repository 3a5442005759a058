# Runs one virtual user of a HammerDB source tree's TPROC-C, in place of HammerDB's own front end. Each user
# is a process, because Debian's Pgtcl does not work in several threads.
#
#   tclsh hammerdb.tcl TREE build_pgtpcc|loadtimedpgtpcc POSITION USERS [SETTING VALUE]...
#
# The settings are those of HammerDB's config/postgresql.xml. In a timed run, the user at position 1 measures, and
# the others work until they are killed.
package require Thread

set settings [lassign $argv tree writer position users]

set file [open $tree/config/postgresql.xml]
foreach {element name value} [regexp -all -inline {<(pg_\w+)>([^<]*)<} [read $file]] {
    dict set configpostgresql $name $value
}
close $file
set configpostgresql [dict merge $configpostgresql $settings]

# HammerDB writes each script into the editor of its window. These stand in for that window.
set dbdict {}
set opmode Local
proc setlocaltpccvars {config} { dict for {name value} $config { uplevel [list set $name $value] } }
proc quotemeta {text} { return $text }
proc tk_messageBox {args} { return yes }
proc load_virtual {} {}
proc ed_edit_clear {} { set ::script "" }
proc .ed_mainFrame.notebook {args} {}
proc .ed_mainFrame.mainwin.textFrame.left.text {action where text} { append ::script $text }
source $tree/src/postgresql/pgoltp.tcl
$writer

tcl::tm::path add $tree/modules
package require tpcccommon
proc tpcccommon::findvuposition {} { list $::position $::users }
# Debian's Pgtcl lacks this command.
proc pg_notice_handler {args} {}
tsv::set application abort 0
fconfigure stdout -buffering line
eval $script
