package platforms

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// buildDir is the temporary directory in which the binary is built.
var buildDir string

func TestMain(m *testing.M) {
	os.Exit(func() int {
		var err error
		if buildDir, err = os.MkdirTemp("", "platforms-"); err != nil {
			panic(err)
		}
		defer os.RemoveAll(buildDir)
		return m.Run()
	}())
}

// binaryVariable passes the built binary to a test process that runs in its own namespaces.
const binaryVariable = "PODS_PROGRAM"

var buildBinary = sync.OnceValues(func() (string, error) {
	if built := os.Getenv(binaryVariable); built != "" {
		return built, nil
	}
	built := filepath.Join(buildDir, "sojourn")
	cmd := exec.Command("go", "build", "-o", built, "./cmd/sojourn")
	cmd.Dir, cmd.Stderr = "../../..", os.Stderr
	return built, cmd.Run()
})

// serve starts a member and returns its address and the file with its secret.
func serve(t *testing.T) (address, secret string) {
	t.Helper()
	program, err := buildBinary()
	if err != nil {
		t.Fatal(err)
	}
	data := t.TempDir()
	cmd := exec.Command(program, "serve", "--dev", "--http", "127.0.0.1:0", "--data", data)
	cmd.Stderr = t.Output()
	said, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(cmd.Process.Signal(os.Interrupt), cmd.Wait()); err != nil {
			t.Error(err)
		}
	})
	for lines := json.NewDecoder(said); ; {
		var line struct{ Event, HTTP string }
		if err := lines.Decode(&line); err != nil {
			t.Fatalf("the member is not ready: %v", err)
		}
		if line.Event == "ready" {
			return line.HTTP, filepath.Join(data, "secret")
		}
	}
}

// requireValidConfig requires that "config check" accepts this environment, plus a data directory as the image sets one.
func requireValidConfig(t *testing.T, environment map[string]string) {
	t.Helper()
	program, err := buildBinary()
	if err != nil {
		t.Fatal(err)
	}
	secret := filepath.Join(t.TempDir(), "secret")
	if out, err := exec.Command(program, "keys", "new", secret).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	cmd := exec.Command(program, "config", "check")
	cmd.Env = []string{"SOJOURN_DATA=" + t.TempDir()}
	for name, value := range environment {
		if name == "SOJOURN_SECRET_FILE" {
			value = secret
		}
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v with %s\n%s", err, strings.Join(cmd.Env, " "), out)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
