// Package commandline gets from what the user typed to a command. It corrects likely mistakes, such as
// "test zk --duration 30" for "run zookeeper --time 30s", and adds the subcommand for an experiment file.
//
// [Execute] receives the tree of commands and the words of the command line. It returns the command's error, or an
// error that suggests a correction. guesses.go lists the mistakes that it knows.
package commandline
