package cts

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"

	"sojourn/cts/record"
	"sojourn/internal/users/identity"
)

// expectFound checks the users that a search finds, for several page sizes.
func expectFound(t *testing.T, s *Store, text string, want ...string) {
	t.Helper()
	for _, size := range []int{1, 2, 50} {
		var got []string
		for after, more := "", true; more; {
			page, err := s.FindIdentities(t.Context(), "/", text, after, size)
			if err != nil || len(page.Users) > size || after != "" && len(page.Users) == 0 {
				t.Fatalf("%q after %q: %d users, %v", text, after, len(page.Users), err)
			}
			for _, user := range page.Users {
				got = append(got, user.Name)
			}
			after, more = page.Next, page.Next != ""
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q in pages of %d: got %v, want %v", text, size, got, want)
		}
	}
}

func TestFindIdentitiesFollowsChangesRestartAndRestore(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, testConfig(t, dir))
	ann, other := userWith("Ann", "cn", "Ann Lee"), userWith("anne", "cn", "Anne")
	ann.Attributes["mail"], other.Realm = []string{"ann@example.com"}, "/alpha"
	putUsers(t, s, ann, other, userWith("bob", "mail", "annex@example.com"), userWith("cy", "sn", "de Anna"), userWith("di", "cn", "Di Lee"))
	expectFound(t, s, "ANN", "Ann", "cy", "bob")
	expectFound(t, s, "lee", "Ann", "di")
	var backup bytes.Buffer
	if err := s.Backup(t.Context(), &backup); err != nil {
		t.Fatal(err)
	}
	putUsers(t, s, userWith("di", "cn", "Di Annan"))
	if err := s.DeleteIdentity(t.Context(), "/", "bob"); err != nil {
		t.Fatal(err)
	}
	expectFound(t, s, "ann", "Ann", "cy", "di")
	if entries, _ := s.names.Load().entries("/", "lee", "", 9); len(entries) != 1 {
		t.Errorf("the index retains old names: %q", entries)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	s = openStore(t, testConfig(t, dir))
	expectFound(t, s, "ann", "Ann", "cy", "di")
	if err := s.Restore(t.Context(), &backup, nil); err != nil {
		t.Fatal(err)
	}
	expectFound(t, s, "ann", "Ann", "cy", "bob")
}

func TestNameIndexStaysWithinItsLimit(t *testing.T) {
	config := testConfig(t, t.TempDir())
	config.nameIndexBytes = 200
	s := openStore(t, config)
	for i := range 20 { // replacing a name frees its space
		putUsers(t, s, userWith("ann", "cn", fmt.Sprint("Ann Lee", i)))
	}
	expectFound(t, s, "lee", "ann")
	putUsers(t, s, userWith("bob", "cn", strings.Repeat("b", 40)+" c d e f"))
	for range 2 {
		if _, err := s.FindIdentities(t.Context(), "/", "lee", "", 5); !errors.Is(err, identity.ErrSearchUnsupported) {
			t.Errorf("search beyond the index limit = %v, want ErrSearchUnsupported", err)
		}
		s.resetUserIndexes()
	}
}

// BenchmarkNameIndex measures the time and memory that the name index needs for one user.
func BenchmarkNameIndex(b *testing.B) {
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	index := newNameIndex(math.MaxInt)
	for i := 0; b.Loop(); i++ {
		surname := fmt.Sprint("Lee", i*7919%1_000_003)
		user := userWith("a"+surname, "mail", "anna."+surname+"@example.com")
		user.Attributes["givenName"], user.Attributes["sn"], user.Attributes["cn"] = []string{"Anna"}, []string{surname}, []string{"Anna " + surname}
		index.update(record.NamesChanged{Key: record.IdentityKey("/", user.Name), After: user.SearchTerms()})
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	b.ReportMetric((float64(after.HeapAlloc)-float64(before.HeapAlloc))/float64(b.N), "heap-B/user")
	runtime.KeepAlive(index)
}
