// Package cli has what several commands share: flags, help pages, exit codes, and all output to the terminal.
//
// It receives cobra commands, the settings of systems, and results from package judge. It returns parsed
// options, printed results, written reports, and errors that carry an exit code. It decides no answer.
//
//	flags      flags.go binds settings and refuses flags without effect; fail_on.go, policy.go and
//	           report_flag.go add the flags of commands that judge; flag_words.go turns flags back into words
//	help       help_flags.go and help_text.go lay out pages
//	results    result.go and result_print.go print them; report_formats.go lists the formats of reports, which
//	           package reports writes; report_folder.go saves them in a run's folder
//	files      output_files.go writes what flags name, input_files.go lists what that must not replace, and
//	           report_recognize.go tells earlier reports from other files
//	process    exit.go, input.go, output.go, progress.go, interrupt.go and memory.go
package cli
