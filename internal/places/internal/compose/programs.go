package compose

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// commandPrograms is what a command runs.
type commandPrograms struct {
	paths []string // as they are written
	// hidden are the scripts among them that cannot be read before the container starts.
	hidden []string
}

var (
	shells = []string{"sh", "bash", "ash", "dash", "source", "."}
	// prefixes stand before the program of a statement, and so do userPrefixes with the name of a user.
	prefixes     = []string{"exec", "env", "nohup", "sudo", "tini", "dumb-init", "--", "if", "then", "else", "elif", "while", "until", "do", "!", "{"}
	userPrefixes = []string{"gosu", "su-exec", "su", "runuser"}
	// queries are first arguments with which a server's program starts no server.
	queries = []string{"status", "stop", "reload", "promote", "version", "--version"}
	// systemFolders have programs, and no scripts of the user.
	systemFolders = []string{"/bin", "/sbin", "/usr/bin", "/usr/sbin"}
)

// programsOf follows a command into its inline scripts, and into the scripts that the service mounts.
func (s *Service) programsOf(command []string) commandPrograms {
	var p commandPrograms
	p.addFromCommand(s, command)
	return p
}

// ownPrograms returns what the Compose file tells a service to run.
func (s *Service) ownPrograms() commandPrograms {
	return s.programsOf(slices.Concat(s.Entrypoint, s.Command))
}

func (d Defaults) programsOfCommand() commandPrograms { return new(Service).programsOf(d.Command) }

func (p *commandPrograms) addFromCommand(s *Service, words []string) {
	if len(words) == 0 {
		return
	}
	first, rest := words[0], words[1:]
	name := path.Base(first)
	isOption := strings.HasPrefix(first, "-")
	switch {
	case isOption && !strings.HasPrefix(first, "--") && strings.HasSuffix(first, "c") && len(rest) > 0:
		p.followScript(s, rest[0])
	case isOption, slices.Contains(shells, name), slices.Contains(prefixes, name), strings.ContainsAny(first, "=<>"):
		p.addFromCommand(s, rest)
	case slices.Contains(userPrefixes, name):
		user := slices.IndexFunc(rest, func(word string) bool { return !strings.HasPrefix(word, "-") })
		p.addFromCommand(s, rest[user+1:])
	case len(rest) > 0 && slices.Contains(queries, rest[0]):
	case strings.Contains(name, "entrypoint") && len(rest) > 0: // it ends by running its arguments
		p.addProgram(s, first)
		p.addFromCommand(s, rest)
	default:
		isScript := path.Ext(first) == ".sh" || strings.ContainsAny(first, "/$")
		if !p.addProgram(s, first) && isScript && !slices.Contains(systemFolders, path.Dir(first)) {
			p.hidden = append(p.hidden, first)
		}
		if i := slices.Index(rest, "--"); i >= 0 && isScript { // as after wait-for-it.sh
			p.addFromCommand(s, rest[i+1:])
		}
	}
}

// addProgram adds a program, and follows it if it is a mounted script. It reports whether it is.
func (p *commandPrograms) addProgram(s *Service, program string) bool {
	script, isMounted := s.mountedScript(program)
	if !slices.Contains(p.paths, program) {
		p.paths = append(p.paths, program)
		p.followScript(s, script)
	}
	return isMounted
}

// shellToken matches a comment, the end of a statement, or a word.
var shellToken = regexp.MustCompile(`#.*|[;&|(\n]|(?:"(?:[^"\\]|\\.)*"|'[^']*'|[^\s;&|("'])+`)

func (p *commandPrograms) followScript(s *Service, script string) {
	var statement []string
	for _, token := range shellToken.FindAllString(strings.ReplaceAll(script, "\\\n", " ")+"\n", -1) {
		switch {
		case strings.HasPrefix(token, "#"):
		case strings.Contains(";&|(\n", token):
			p.addFromCommand(s, statement)
			statement = nil
		default:
			statement = append(statement, strings.Trim(token, `"'`))
		}
	}
}

// containsAny reports whether one of the programs has one of these names or paths.
func (p commandPrograms) containsAny(names []string) bool {
	return slices.ContainsFunc(p.paths, func(program string) bool {
		return slices.Contains(names, program) || slices.Contains(names, path.Base(program))
	})
}

// hasUnknownScript reports whether there is a hidden script whose name is not in known.
func (p commandPrograms) hasUnknownScript(known []string) bool {
	return slices.ContainsFunc(p.hidden, func(script string) bool { return !slices.Contains(known, path.Base(script)) })
}

// largestScript is the size in bytes above which a file is taken for a compiled program.
const largestScript = 256 << 10

// mountedScript returns the text of a file of the container that is mounted from this machine.
func (s *Service) mountedScript(file string) (text string, ok bool) {
	if !path.IsAbs(file) {
		file = path.Join("/", s.WorkingDir, file)
	}
	for _, mount := range s.Volumes {
		below, isInside := strings.CutPrefix(file+"/", path.Clean(mount.Target)+"/")
		if mount.Type != "bind" || !isInside {
			continue
		}
		source := filepath.Join(mount.Source, below)
		if info, err := os.Stat(source); err == nil && info.Mode().IsRegular() && info.Size() <= largestScript {
			content, err := os.ReadFile(source)
			return string(content), err == nil
		}
	}
	return "", false
}
