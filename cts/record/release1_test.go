package record_test

import (
	"bufio"
	"encoding/hex"
	"os"
	"strings"
	"testing"

	"sojourn/cts/record"
)

// Commands that the first release wrote still decode, and encode to the same bytes, so its logs and data
// directories can be opened.
func TestFirstRelease(t *testing.T) {
	f, err := os.Open("testdata/commands_release1.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	n := 0
	for lines := bufio.NewScanner(f); lines.Scan(); n++ {
		name, digits, _ := strings.Cut(lines.Text(), ": ")
		data, err := hex.DecodeString(digits)
		if err != nil {
			t.Fatal(err)
		}
		c, err := record.DecodeCommand(data)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if again, err := record.AppendCommand(nil, c); err != nil || string(again) != string(data) {
			t.Errorf("%s is encoded as %x, %v; want %x", name, again, err, data)
		}
	}
	if n < 20 {
		t.Errorf("the test data has only %d commands, want at least 20", n)
	}
}
