package cli

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"sojourn/cmd/internal/cli/command"
)

// Control characters in a server's error message are replaced, so that the server cannot control the terminal.
func TestControlCharactersInErrorsAreReplaced(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, `{"code":403,"reason":"Forbidden","message":"No.\u001b]0;you\u0007\nAsk\u202e again."}`)
	}))
	defer s.Close()
	var output bytes.Buffer
	code := Main(t.Context(), Env{Stdin: strings.NewReader("x"), Stdout: t.Output(), Stderr: &output}, []string{"login", "--server", s.URL, "--password-stdin"})
	if code != command.ExitFailed || !strings.HasSuffix(output.String(), ": No.\uFFFD]0;you\uFFFD\nAsk\uFFFD again.\n") {
		t.Errorf("%d: %q", code, output.String())
	}
}
