package record

import (
	"bufio"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
)

// rewrite regenerates testdata/release1.txt. Use it only in a checkout of the first release:
// cmd/internal/e2e/testdata/release1/README.md has the commands.
var rewrite = flag.Bool("rewrite", false, "write the first release's messages into testdata")

// TestFirstRelease: the first release's messages can be decoded, and encode to the same bytes again.
func TestFirstRelease(t *testing.T) {
	const file = "testdata/release1.txt"
	if *rewrite {
		if err := os.WriteFile(file, encodeSampleMessages(t), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	n := 0
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, MaxSize)
	for ; lines.Scan(); n++ {
		name, digits, _ := strings.Cut(lines.Text(), ": ")
		data, err := hex.DecodeString(digits)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := rewritten(name, data); err != nil || string(again) != string(data) {
			t.Errorf("%s is encoded again as\n%x, %v; want\n%x", name, again, err, data)
		}
	}
	if n < 12 {
		t.Errorf("only %d messages", n)
	}
}

// encodeSampleMessages returns one encoded request and response of each kind, with every field set. It omits the messages that the
// first release sends only to older members.
func encodeSampleMessages(t *testing.T) []byte {
	t.Helper()
	var b strings.Builder
	message := func(m Message) {
		raw, err := Encode(m)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&b, "%T: %x\n", m, raw)
	}
	start, _ := withDistinctFields[ForwardedStart](t)
	start.Request.Username, start.Request.Password, start.Request.Goal = nil, nil, nil
	advance, _ := withDistinctFields[ForwardedStep](t)
	plain := advance
	plain.Request.Ref = journey.Ref{Journey: journey.ID{1}, Step: 2, Realm: "/"}
	epoch := register.Epoch{Counter: 7, Member: "0123456789abcdef0123456789abcdef"}
	for _, m := range []Message{
		&start, &advance, &plain,
		&PrepareRequest{ID: journey.ID{1}, Epoch: epoch, Expires: 1_700_000_000},
		&AcceptRequest{Entries: []AcceptEntry{{journey.ID{1}, []byte("record")}, {journey.ID{2}, []byte{}}, {journey.ID{3}, nil}}},
		&StatsRequest{Leaving: "0123456789abcdef0123456789abcdef"},
	} {
		message(m)
	}
	reply, _ := withDistinctFields[journey.Reply](t)
	for name, a := range map[string]Response{
		"reply":    {Reply: reply},
		"record":   {Reply: reply, DelegatedRecord: []byte("record")},
		"error":    {Err: journey.ErrGone},
		"promised": {Promised: &PromiseResponse{OK: true, Epoch: epoch, Record: []byte("record")}},
		"accepted": {Accepted: []AcceptResult{{OK: true}, {Epoch: epoch}, {Finished: true}, {Full: true}}},
		"surveyed": {Stats: &StatsResponse{Waiting: 250_000, PendingRepairs: 3, Referencing: 2}},
	} {
		fmt.Fprintf(&b, "answer, %s: %x\n", name, a.Encode())
	}
	return []byte(b.String())
}

// rewritten decodes a message and encodes it again.
func rewritten(name string, data []byte) ([]byte, error) {
	if strings.HasPrefix(name, "answer") {
		a, err := DecodeResponse(data)
		if err != nil {
			return nil, err
		}
		return a.Encode(), nil
	}
	m, err := Decode(data)
	if err != nil {
		return nil, err
	}
	return Encode(m)
}
