//go:build unix

package release

import (
	"path/filepath"
	"strings"
	"testing"
)

// machineWithJavas sets up a machine with these versions in JAVA_HOME, in PATH and in one of the usual folders. An empty
// version is missing. It returns the folder in PATH.
func machineWithJavas(t *testing.T, inJavaHome, inPath, inFolder string) string {
	home := t.TempDir()
	for folder, version := range map[string]string{"selected": inJavaHome, "path": inPath, ".jdks/other": inFolder} {
		if version != "" {
			writeFile(t, filepath.Join(home, folder, "bin", "java"), "#!/bin/sh\necho 'openjdk version \""+version+"\"' >&2\n")
		}
	}
	t.Setenv("HOME", home)
	t.Setenv("XDG_CACHE_HOME", home)
	t.Setenv("PATH", filepath.Join(home, "path", "bin"))
	t.Setenv("JAVA_HOME", "")
	if inJavaHome != "" {
		t.Setenv("JAVA_HOME", filepath.Join(home, "selected"))
	}
	usual := javaFolders
	javaFolders = []string{"~/.jdks/*"} // which hides the Javas of this machine
	t.Cleanup(func() { javaFolders = usual })
	return filepath.Join(home, "path", "bin")
}

func TestTheFirstJavaThatIsNewEnoughIsUsed(t *testing.T) {
	machineWithJavas(t, "11.0.2", "17.0.9", "21.0.1")
	for minMajor, want := range map[int]string{8: "11.0.2", 17: "17.0.9", 21: "21.0.1"} {
		if java, err := FindJava(t.Context(), "", minMajor); err != nil || java.Version != want {
			t.Errorf("Java %d or newer: found %+v, %v: want %s", minMajor, java, err, want)
		}
	}
}

func TestAWrongJavaHomeIsNotPassedOver(t *testing.T) {
	machineWithJavas(t, "", "17.0.9", "")
	t.Setenv("JAVA_HOME", "/nowhere")
	if err := GetJava(t.Context(), MinJava, nil); err == nil || !strings.Contains(err.Error(), "JAVA_HOME=/nowhere") {
		t.Errorf("got %v", err)
	}
}

func TestWithoutASuitableJavaTheErrorHasTheCommandForThisSystem(t *testing.T) {
	for installer, want := range map[string]string{
		"apt-get": "stalemate doctor --get kafka",
		"dnf":     "dnf install -y java-headless",
		"apk":     "apk add openjdk17-jre-headless",
		"pacman":  "pacman -S --needed jre-openjdk-headless",
		"brew":    "brew install openjdk",
	} {
		writeFile(t, filepath.Join(machineWithJavas(t, "11.0.2", "1.8.0_392", ""), installer), "#!/bin/sh\n")
		_, err := FindJava(t.Context(), "", 17)
		if err == nil || !strings.Contains(err.Error(), `Java 17 or newer not found`) || !strings.Contains(err.Error(), "11.0.2") || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("with %s: got %v", installer, err)
		}
	}
}
