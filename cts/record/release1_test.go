package record_test

import (
	"bufio"
	"encoding/hex"
	"os"
	"strings"
	"testing"

	"sojourn/cts/record"
)

// The commands that the first release wrote are read, and what is read is written as the same
// bytes: its logs and folders open.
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
			t.Errorf("%s is written as %x, %v, and was %x", name, again, err, data)
		}
	}
	if n < 20 {
		t.Errorf("only %d commands", n)
	}
}
