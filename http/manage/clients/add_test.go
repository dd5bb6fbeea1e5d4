package clients

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"sojourn/http/client"
)

func TestConflictIsNotAlwaysAnExistingClient(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPost:
			http.Error(w, "finish the upgrade first", http.StatusConflict)
		case strings.HasSuffix(r.URL.Path, "/old"):
			_, _ = w.Write([]byte("{}"))
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	c, err := client.New(client.Config{Base: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	if err := createClient(t.Context(), c, "/", "old", nil); !errors.Is(err, ErrExists) {
		t.Errorf("an existing client: %v", err)
	}
	if err := createClient(t.Context(), c, "/", "new", nil); err == nil || !strings.Contains(err.Error(), "finish the upgrade") {
		t.Errorf("a new client: %v", err)
	}
}
