package cli

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"sojourn/internal/testenv"
)

func TestInterruptedBackupStartsOver(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for a real retry")
	t.Parallel()
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			w.Header().Set("Content-Length", "100") // the connection closes before the end
			_, _ = io.WriteString(w, "partial")
			return
		}
		_, _ = io.WriteString(w, "complete")
	}))
	defer server.Close()
	dir := t.TempDir()
	secret, file := filepath.Join(dir, "secret"), filepath.Join(dir, "backup")
	var stderr bytes.Buffer
	for _, args := range [][]string{{"keys", "new", secret}, {"backup", file, "--server", server.URL, "--secret", secret}} {
		if code := Main(t.Context(), Env{Stdout: io.Discard, Stderr: &stderr}, args); code != 0 {
			t.Fatalf("%s: exit code %d: %s", args[0], code, &stderr)
		}
	}
	if data, err := os.ReadFile(file); err != nil || string(data) != "complete" || !strings.Contains(stderr.String(), "; retrying in 1s\n") {
		t.Errorf("backup %q, error %v, output %s", data, err, &stderr)
	}
}
