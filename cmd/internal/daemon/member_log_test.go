package daemon

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/cluster/placement"
	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
)

func TestLogLinesNameTheMember(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	path := filepath.Join(t.TempDir(), "log")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	first := testConfig(t, func(c *config.Config) { c.Name, c.Cluster.Addr = "first", "127.0.0.1:0" })
	second := first
	first.Log = slog.New(slog.NewTextHandler(file, nil))
	leader := start(t, first, nil)
	second.Name, second.Data, second.Cluster.Join = "second", t.TempDir(), []string{leader.ClusterAddr()}
	start(t, second, nil)

	// Gossip logs the first message with the process ID, and raft logs the second with the store ID.
	for _, message := range []string{`msg="member joined"`, `msg="adding member"`} {
		var line string
		eventually(t, message, func() bool {
			log, err := os.ReadFile(path)
			_, rest, found := strings.Cut(string(log), message)
			line, _, _ = strings.Cut(rest, "\n")
			return err == nil && found
		})
		if !strings.Contains(line, " member=second memberId=") {
			t.Errorf("%s does not name the member:%s", message, line)
		}
	}
}

func TestMemberLogHandler(t *testing.T) {
	var names memberNames
	names.addView(placement.NewView(1, placement.Member{ID: "ab12", Store: "STORE", Name: "left"}))
	names.addView(placement.NewView(2, placement.Member{ID: "cd34", Name: "starting"}))
	for name, tt := range map[string]struct {
		args []any
		want string
	}{
		"process ID":           {[]any{"member", placement.MemberID("cd34")}, "member=starting memberId=cd34"},
		"store ID after leave": {[]any{"member", "STORE", "why", "x"}, "member=left memberId=STORE why=x"},
		"name in the line":     {[]any{"member", "ef56", "name", "new"}, "member=new memberId=ef56 name=new"},
		"unknown ID":           {[]any{"member", "ef56"}, "member=ef56"},
		"not about a member":   {[]any{"name", "x"}, "name=x"},
	} {
		var out bytes.Buffer
		slog.New(memberLogHandler{slog.NewTextHandler(&out, nil), names.findName}).With("part", "cts").Info("m", tt.args...)
		if !strings.HasSuffix(out.String(), "msg=m part=cts "+tt.want+"\n") {
			t.Errorf("%s: got %q, want %q", name, out.String(), tt.want)
		}
	}
}
