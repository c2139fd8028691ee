package release

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/packages"
)

// MinJava is the oldest major version of Java on which any of the servers runs.
const MinJava = 8

// JavaPackages are the packages of each system's default Java.
var JavaPackages = packages.Software{
	Name: "java", Title: "Java",
	Packages: map[string]string{
		"apt-get": "default-jre-headless", "dnf": "java-headless", "apk": "openjdk17-jre-headless", "pacman": "jre-openjdk-headless", "brew": "openjdk",
	},
	Otherwise: "install a Java runtime, version 17 or newer (https://adoptium.net)",
}

// oldestDefaultJava is the default of Ubuntu 22.04. A server that needs more gets one of newerJavaPackages there, since no
// single version is in all releases of Debian and Ubuntu.
const oldestDefaultJava = 11

var newerJavaPackages = []string{"openjdk-17-jre-headless", "openjdk-21-jre-headless", "openjdk-25-jre-headless"}

// javaFolders are patterns for the folders in which installers leave a Java that may not be in PATH. They lack the first
// slash, and ~ stands for the home folder.
var javaFolders = []string{
	"opt/homebrew/opt/openjdk*", "usr/local/opt/openjdk*", "home/linuxbrew/.linuxbrew/opt/openjdk*",
	"usr/lib/jvm/*", "usr/lib64/jvm/*", "usr/java/*", "opt/java/*",
	"Library/Java/JavaVirtualMachines/*/Contents/Home", "~/Library/Java/JavaVirtualMachines/*/Contents/Home",
	"~/.sdkman/candidates/java/*", "~/.jdks/*",
}

// Java is a java command, and the version that it reports, such as "17.0.15".
type Java struct{ Path, Version string }

// FindJava returns a Java with at least the major version minMajor. If given is not empty, it tries only that command.
// Otherwise it takes the first suitable one in JAVA_HOME, in PATH and in the usual folders.
func FindJava(ctx context.Context, given string, minMajor int) (Java, error) {
	candidates, looked := javaCandidates(given)
	missing := &packages.MissingError{What: JavaPackages.Title, Looked: looked, Get: javaAdvice(minMajor)}
	isExplained := false // by the first candidate that exists, which is the one that the user expects to run
	for _, candidate := range candidates {
		path, err := exec.LookPath(candidate)
		if err != nil {
			continue
		}
		version, major, err := askJava(ctx, path)
		switch {
		case err == nil && major >= minMajor:
			return Java{path, version}, nil
		case isExplained:
		case err != nil:
			missing.What = "a Java that runs"
			missing.Looked = err.Error()
		default:
			missing.What = fmt.Sprintf("Java %d or newer", minMajor)
			missing.Looked = fmt.Sprintf("%s is version %q", path, version)
		}
		isExplained = true
	}
	return Java{}, missing
}

// javaCandidates returns the commands that FindJava tries, and where they are in words.
func javaCandidates(given string) (commands []string, looked string) {
	if given != "" {
		return []string{given}, "as " + given
	}
	if home := os.Getenv("JAVA_HOME"); home != "" {
		commands = []string{filepath.Join(home, "bin", "java")}
		if _, err := exec.LookPath(commands[0]); err != nil { // probably a typo, which another Java would hide
			return nil, "in JAVA_HOME=" + home
		}
	}
	commands = append(commands, "java")
	userHome, _ := os.UserHomeDir()
	for _, folder := range javaFolders {
		for _, f := range JavaPackages.Files(strings.Replace(folder, "~", userHome, 1) + "/bin/java") {
			commands = append(commands, f.Path)
		}
	}
	return commands, "in PATH and the usual folders; JAVA_HOME is not set"
}

// javaAdvice returns the command that gets a Java of at least a major version.
func javaAdvice(minMajor int) string {
	software := JavaPackages
	if minMajor > oldestDefaultJava {
		software.Name = "kafka" // for which doctor --get calls GetJava with that version
	}
	return software.Advice()
}

// GetJava gets a Java with at least the major version minMajor, unless FindJava finds one.
func GetJava(ctx context.Context, minMajor int, say func(string)) error {
	_, missing := FindJava(ctx, "", minMajor)
	if missing == nil {
		return nil
	}
	if candidates, _ := javaCandidates(""); candidates == nil { // only the user can correct JAVA_HOME
		return missing
	}
	if err := installJava(ctx, minMajor, say); err != nil {
		return errors.Join(missing, err)
	}
	if _, err := FindJava(ctx, "", minMajor); err != nil {
		return fmt.Errorf("%s was installed but cannot be used: %w", JavaPackages.Title, err)
	}
	return nil
}

func installJava(ctx context.Context, minMajor int, say func(string)) (err error) {
	if _, err := exec.LookPath("apt-get"); err != nil || minMajor <= oldestDefaultJava {
		return JavaPackages.Get(ctx, say)
	}
	for _, name := range newerJavaPackages {
		software := JavaPackages
		software.Packages = map[string]string{"apt-get": name}
		if err = software.Get(ctx, say); err == nil {
			break
		}
	}
	return err
}

// askJava runs java -version. macOS has a java command that only reports that there
// is no Java.
func askJava(ctx context.Context, path string) (version string, major int, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	out, err := exec.CommandContext(ctx, path, "-version").CombinedOutput()
	if err != nil {
		first, _, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
		return "", 0, fmt.Errorf("%s -version: %w: %s", path, err, first)
	}
	version, major = javaVersion(string(out))
	return version, major, nil
}

var javaVersionPattern = regexp.MustCompile(`version "([^"]+)"`)

// javaVersion parses the output of java -version. Until Java 8 the major version was
// the second number ("1.8.0_392"), since then it is the first.
func javaVersion(out string) (version string, major int) {
	m := javaVersionPattern.FindStringSubmatch(out)
	if m == nil {
		return "", 0
	}
	numbers := strings.FieldsFunc(m[1], func(r rune) bool { return r < '0' || r > '9' })
	if len(numbers) > 1 && numbers[0] == "1" {
		numbers = numbers[1:]
	}
	if len(numbers) > 0 {
		major, _ = strconv.Atoi(numbers[0])
	}
	return m[1], major
}
