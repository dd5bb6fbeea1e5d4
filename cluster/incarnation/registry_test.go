package incarnation_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cluster/incarnation"
	"sojourn/cluster/placement"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func TestEntryRegisterAndRetire(t *testing.T) {
	var f incarnation.Entry
	begin := func(id placement.MemberID, want bool) {
		t.Helper()
		next, changed := f.Register(id, noon)
		if changed != want {
			t.Errorf("Register(%s): changed is %t, want the opposite", id, changed)
		}
		f = next
	}
	retire := func(id placement.MemberID, want bool) {
		t.Helper()
		next, changed := f.Retire(id, noon)
		if changed != want {
			t.Errorf("Retire(%s): changed is %t, want the opposite", id, changed)
		}
		f = next
	}
	state := func(want string) {
		t.Helper()
		var over []string
		for _, r := range f.Retired {
			over = append(over, string(r.ID))
		}
		if got := string(f.Current) + "|" + strings.Join(over, ","); got != want {
			t.Errorf("current|retired is %s, want %s", got, want)
		}
	}
	state("|")
	begin("a", true)
	begin("a", false)
	state("a|")
	begin("b", true) // a was killed
	state("b|a")
	begin("a", false) // a retired process cannot register again
	state("b|a")
	retire("a", false)
	retire("", false)
	retire("b", true) // graceful shutdown
	state("|a,b")
	begin("b", false)
	begin("c", true)
	state("c|a,b")
	retire("x", true) // unknown process, as after a restore from a backup
	state("c|a,b,x")
}

// TestRetiredProcessesAreDropped checks that retired processes are dropped after a day, and that the oldest are
// dropped when there are too many.
func TestRetiredProcessesAreDropped(t *testing.T) {
	var f incarnation.Entry
	for i := range incarnation.MaxRetired + 10 {
		f, _ = f.Register(placement.MemberID(fmt.Sprint("run", i)), noon.Add(time.Duration(i)*time.Minute))
	}
	if len(f.Retired) != incarnation.MaxRetired || f.IsRetired("run8") || !f.IsRetired("run9") || !f.IsRetired("run72") || f.IsRetired("run73") {
		t.Errorf("%d retired processes are stored, starting with %v; want run9 to run72", len(f.Retired), f.Retired[0])
	}
	if len(f.Encode()) > 16<<10 {
		t.Errorf("the document has %d bytes, want at most 16 KiB", len(f.Encode()))
	}
	f, _ = f.Retire("run73", noon.Add(2*time.Hour))
	if f.IsStale(noon.Add(25 * time.Hour)) {
		t.Error("the entry is stale although its last process exited less than a day ago")
	}
	if !f.IsStale(noon.Add(27 * time.Hour)) {
		t.Error("the entry is not stale a day after its last process exited")
	}
	if f, _ = f.Register("late", noon.Add(27*time.Hour)); len(f.Retired) != 0 || f.IsStale(noon.Add(100*time.Hour)) {
		t.Errorf("after registering a day later: got %+v, want no retired processes and an entry that is not stale", f)
	}
}

// TestRandomRegisterAndRetireSequences checks random sequences of Register and Retire. A retired process never becomes current again, at
// most one process is current, and neither method modifies its receiver.
func TestRandomRegisterAndRetireSequences(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var f incarnation.Entry
		over := map[placement.MemberID]bool{}
		now := noon
		for range rapid.IntRange(0, 30).Draw(t, "steps") {
			now = now.Add(time.Second)
			id := placement.MemberID(rapid.SampledFrom([]string{"a", "b", "c", "d", "e"}).Draw(t, "run"))
			before := string(f.Encode())
			var next incarnation.Entry
			was := f.Current
			if rapid.Bool().Draw(t, "retire") {
				next, _ = f.Retire(id, now)
				over[id] = true
			} else {
				var began bool
				if next, began = f.Register(id, now); began {
					over[was] = true
				}
				if began == (over[id] || was == id) {
					t.Fatalf("Register(%s) on %s: changed is %t, want the opposite", id, before, began)
				}
			}
			if string(f.Encode()) != before {
				t.Fatal("Register or Retire modified its receiver")
			}
			f = next
			for id := range over {
				if id != "" && (!f.IsRetired(id) || f.Current == id) {
					t.Fatalf("%s is not retired in %s", id, f.Encode())
				}
			}
			again, err := incarnation.Decode(f.Encode())
			if err != nil || string(again.Encode()) != string(f.Encode()) {
				t.Fatalf("%s changed in a round trip to %s, %v", f.Encode(), again.Encode(), err)
			}
		}
	})
}

func TestNewRegistry(t *testing.T) {
	a, _ := incarnation.Entry{}.Register("a1", noon)
	a, _ = a.Register("a2", noon)
	b, _ := incarnation.Entry{}.Register("b1", noon)
	c, _ := incarnation.Entry{}.Register("c1", noon)
	c, _ = c.Retire("c1", noon)
	// An entry from an old backup may list a process as current that another data directory's entry has retired.
	d, _ := incarnation.Entry{}.Register("c1", noon)
	r := incarnation.NewRegistry([]incarnation.Entry{b, a, c, d})
	if got := r.Current(); !slices.Equal(got, []placement.MemberID{"a2", "b1"}) {
		t.Errorf("the current processes are %v, want a2 and b1", got)
	}
	for id, want := range map[placement.MemberID]bool{"a1": true, "a2": false, "b1": false, "c1": true, "x": false} {
		if r.IsRetired(id) != want {
			t.Errorf("IsRetired(%s) = %t, want the opposite", id, r.IsRetired(id))
		}
	}
	var none incarnation.Registry
	if none.IsRetired("a1") || len(none.Current()) != 0 {
		t.Error("an empty registry reports a retired or current process")
	}
}

func TestReplicaChoice(t *testing.T) {
	f := incarnation.ReplicaChoice{Set: []placement.MemberID{"2f", "3a"}, Expires: noon.Add(5 * time.Minute)}
	const want = `{"set":["2f","3a"],"expires":"2026-03-01T12:05:00Z"}`
	if got := string(f.Encode()); got != want {
		t.Errorf("encoded as %s, want %s", got, want)
	}
	got, err := incarnation.DecodeReplicaChoice([]byte(want))
	if err != nil || !slices.Equal(got.Set, f.Set) || !got.Expires.Equal(f.Expires) {
		t.Errorf("decoded as %+v, %v", got, err)
	}
	if f.IsStale(noon.Add(15*time.Minute)) || !f.IsStale(noon.Add(16*time.Minute)) {
		t.Error("a replica choice must become stale just over 10 minutes after it expires")
	}
	if id := incarnation.ReplicaChoiceID([16]byte{1, 15: 0xff}); id != "010000000000000000000000000000ff" {
		t.Errorf("ReplicaChoiceID returned %s, want the login's ID in hex", id)
	}
}

func TestFormat(t *testing.T) {
	f, _ := incarnation.Entry{}.Register("1e", noon)
	f, _ = f.Register("2f", noon.Add(time.Second))
	const want = `{"current":"2f","since":"2026-03-01T12:00:01Z","retired":[{"id":"1e","at":"2026-03-01T12:00:01Z"}]}`
	if got := string(f.Encode()); got != want {
		t.Errorf("encoded as %s\nwant %s", got, want)
	}
	long := strings.Repeat("x", 65)
	for name, body := range map[string]string{
		"no JSON":                "{",
		"another type":           `[]`,
		"long id":                `{"current":"` + long + `"}`,
		"long retired id":        `{"current":"","retired":[{"id":"` + long + `"}]}`,
		"retired without an id":  `{"current":"","retired":[{}]}`,
		"current and over":       `{"current":"a","retired":[{"id":"a"}]}`,
		"a time that is no time": `{"current":"a","since":"noon"}`,
	} {
		if _, err := incarnation.Decode([]byte(body)); !errors.Is(err, incarnation.ErrFormat) {
			t.Errorf("%s: got %v, want ErrFormat", name, err)
		}
	}
	for name, body := range map[string]string{
		"no JSON":   "",
		"no set":    `{"expires":"2026-03-01T12:05:00Z"}`,
		"too late":  `{"set":["2f"],"expires":"9999-12-31T23:59:59-01:00"}`,
		"an empty":  `{"set":[""],"expires":"2026-03-01T12:05:00Z"}`,
		"a long id": `{"set":["` + long + `"],"expires":"2026-03-01T12:05:00Z"}`,
		"too many":  `{"set":["` + strings.Repeat(`a","`, 16) + `a"],"expires":"2026-03-01T12:05:00Z"}`,
	} {
		if _, err := incarnation.DecodeReplicaChoice([]byte(body)); !errors.Is(err, incarnation.ErrFormat) {
			t.Errorf("replica choice, %s: got %v, want ErrFormat", name, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(`{"current":"2f","since":"2026-03-01T12:00:01Z","retired":[{"id":"1e","at":"2026-03-01T12:00:01Z"}]}`))
	f.Add([]byte(`{"set":["2f","3a"],"expires":"2026-03-01T12:05:00Z"}`))
	f.Add([]byte(`{"set":["2f"],"expires":"9999-12-31T23:59:59-01:00"}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		if folder, err := incarnation.Decode(body); err == nil {
			if !json.Valid(folder.Encode()) {
				t.Errorf("%q is encoded as invalid JSON: %q", body, folder.Encode())
			}
			_, _ = folder.Register("self", noon)
		}
		if founding, err := incarnation.DecodeReplicaChoice(body); err == nil {
			if again, err := incarnation.DecodeReplicaChoice(founding.Encode()); err != nil || len(again.Set) != len(founding.Set) {
				t.Errorf("%q changed in a round trip to %+v, %v", body, again, err)
			}
		}
	})
}
