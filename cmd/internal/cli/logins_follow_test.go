package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/logbook"
)

// loginHistoryTransport answers queries with those of its logins that are not in the future. The
// logins are sorted oldest first.
type loginHistoryTransport []logbook.Login

func (h loginHistoryTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	q, err := logbook.ParseQuery(r.URL.Query())
	if err != nil {
		return nil, err
	}
	var found []logbook.Login
	for _, l := range slices.Backward(h) {
		if len(found) < q.Limit && !l.Latest.After(time.Now()) && q.Matches(&l) {
			found = append(found, l)
		}
	}
	body, err := json.Marshal(map[string]any{"result": found})
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(bytes.NewReader(body))}, err
}

// The limit applies to the logins from before the command started. Every later login is printed
// once and in order, even if one poll finds more than the server returns at a time.
func TestFollowLoginsPrintsBursts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const earlier, limit = 5, 2
		history := make(loginHistoryTransport, earlier+2*logbook.MaxLimit+1)
		for i := range history {
			history[i] = logbook.Login{ID: strconv.Itoa(i), Latest: time.Now().Add(time.Duration(i+1-earlier) * time.Microsecond)}
		}
		c, err := client.New(client.Config{Base: "http://localhost/am", Session: "token", Transport: history})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*followPollInterval/2)
		defer cancel()
		var out strings.Builder
		if err := followLogins(ctx, command.Env{Stdout: &out}, c, logbook.Query{Limit: limit}, false); err != nil {
			t.Fatal(err)
		}
		lines, want := strings.Split(strings.TrimSpace(out.String()), "\n"), history[earlier-limit:]
		if !slices.EqualFunc(lines, want, func(line string, l logbook.Login) bool { return strings.HasSuffix(line, " "+l.ID) }) {
			t.Errorf("printed %d logins, want the last %d in order", len(lines), len(want))
		}
	})
}
