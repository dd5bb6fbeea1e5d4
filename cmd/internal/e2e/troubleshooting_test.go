package e2e

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// Every message that the troubleshooting page quotes in a heading occurs in the source, so that a
// reworded message cannot leave its section unfindable.
func TestTroubleshootingQuotesRealMessages(t *testing.T) {
	root := os.DirFS("../../..")
	var source []byte
	must(t, fs.WalkDir(root, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := fs.ReadFile(root, path)
		source = append(source, file...)
		return err
	}))
	page, err := fs.ReadFile(root, "docs/guides/troubleshooting.md")
	must(t, err)
	quoted := regexp.MustCompile("(?m)^### `(.+)`$").FindAllStringSubmatch(string(page), -1)
	if len(quoted) == 0 {
		t.Fatal("the page quotes no messages")
	}
	for _, heading := range quoted {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(heading[1]), `\.\.\.`, "%[a-z]")
		if !regexp.MustCompile(pattern).Match(source) {
			t.Errorf("the source has no message %q", heading[1])
		}
	}
}
