package daemon

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/http/service/groups"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// storeState is what a member's store holds at one moment.
type storeState struct {
	backup    []byte
	documents []realm.Document
	users     []identity.Identity
	sessions  []session.Session // only the valid ones
	// records has the value of each document, user, session, token and valid grant by its name.
	records map[string]string
}

// realmsWithLogins lists the realms in which the exchanges log in. Sessions are read even after a realm is gone.
var realmsWithLogins = []realm.Name{realm.Root, "/beta"}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// readState reads the whole store, through a backup where nothing else lists the records.
func readState(t *testing.T, m *simulatedMember) storeState {
	t.Helper()
	d := m.Daemon
	ctx := t.Context()
	var backup bytes.Buffer
	if err := d.store.Backup(ctx, &backup); err != nil {
		t.Fatal(err)
	}
	s := storeState{backup: backup.Bytes(), records: map[string]string{}}
	opened := must(d.store.OpenBackup(ctx, bytes.NewReader(s.backup)))
	defer opened.Close()
	if err := opened.Each(s.addDocument, s.addUser); err != nil {
		t.Fatal(err)
	}
	for _, name := range realmsWithLogins {
		for _, sess := range must(d.store.ListRealmSessions(ctx, name, session.ID{}, math.MaxInt)) {
			s.addSession(sess)
		}
	}
	for _, held := range m.clientSideTokens {
		if sess, err := d.sessions.Session(ctx, held); !errors.Is(err, session.ErrNotFound) {
			s.addSession(must(sess, err))
		}
	}
	for _, user := range s.users {
		for _, g := range must(d.grants.ListByUser(ctx, user.Realm, user.Name)) {
			s.records[fmt.Sprintf("grant %s %s %x", user.Realm, user.Name, g.ID)] = g.Client
		}
		for _, g := range must(d.grants.ListConsents(ctx, user.Realm, user.Name)) {
			s.records[fmt.Sprintf("consent %s %s %x", user.Realm, user.Name, g.ID)] = g.Client
		}
	}
	const maxTokenKind = 63 // see the expiry index in package record
	for kind := token.Kind(1); kind <= maxTokenKind; kind++ {
		if kind == token.DeviceSlot || kind == token.ClientSideRealm { // a counter and a hint, which users never see and which expire
			continue
		}
		for _, stored := range must(d.store.ListTokens(ctx, kind, nil, math.MaxInt)) {
			if kind == token.Job && stored.ID != failingJob { // settle has checked the outcome
				stored.Body = nil
			}
			s.records[fmt.Sprintf("token %d %x", kind, stored.ID)] = fmt.Sprintf("%x", []byte(stored.Body))
		}
	}
	return s
}

func (s *storeState) addDocument(d realm.Document) error {
	s.documents = append(s.documents, d)
	name := fmt.Sprintf("%s %s %s", d.Kind, d.Realm, d.ID)
	switch d.Kind {
	case realm.KindVersion: // a copy of a journey, which logins store and the leader deletes
	case realm.KindRealmKeys: // generated whenever they are missing
	case realm.KindIncarnation: // each new data directory adds one
	case realm.KindBackup: // the time of the last backup, which is stored on a best-effort basis
	case journeyhistory.KindDraft: // sorted, because random node IDs decide the order of its parts
		words := draftWord.FindAllString(generated.ReplaceAllString(string(d.Body), "*"), -1)
		s.records[name] = fmt.Sprintf("%v %x", slices.Sorted(slices.Values(words)), sha256.Sum256(d.Body))
	case realm.KindChange: // without the origin, which tells a request from its job
		if entry, err := changelog.Decode(d.Body); err == nil { // one other document marks where a realm starts
			s.records[name] = string(must(json.Marshal(entry.Objects)))
		}
	default:
		s.records[name] = string(d.Body)
	}
	return nil
}

func (s *storeState) addUser(user identity.Identity) error {
	// A password attempt is recorded before the request that makes it changes anything.
	if user.Realm == identity.PseudoRealm {
		return nil
	}
	user.Permits = nil
	user.KnownAddresses = nil
	s.users = append(s.users, user)
	s.records[fmt.Sprintf("user %s %s", user.Realm, user.Name)] = string(must(json.Marshal(user)))
	return nil
}

func (s *storeState) addSession(sess session.Session) {
	s.sessions = append(s.sessions, sess)
	s.records[fmt.Sprintf("session %s %s %x", sess.Principal.Realm, sess.Principal.Username, sess.ID[:])] = fmt.Sprint(sess.Properties)
}

// generated matches the values that differ between two runs of a request: times, IDs, hashes and keys.
var generated = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z|[\w+/=-]{20,}|\d{9,}`)

var draftWord = regexp.MustCompile(`\w+`)

// difference lists changed records as sorted lines, such as "created user / ann: {...}", in which
// generated values are masked.
type difference []string

func (d difference) String() string {
	var b strings.Builder
	for _, line := range d {
		fmt.Fprintf(&b, "\n\t%.600s", line)
	}
	return b.String()
}

// without returns d with one line removed for each of its occurrences in other.
func (d difference) without(other difference) difference {
	rest := slices.Clone(d)
	for _, line := range other {
		if i := slices.Index(rest, line); i >= 0 {
			rest = slices.Delete(rest, i, i+1)
		}
	}
	return rest
}

// matching returns the lines of d that match the regular expression, or none if that is empty.
func (d difference) matching(pattern string) difference {
	re := regexp.MustCompile(pattern)
	return slices.DeleteFunc(slices.Clone(d), func(line string) bool { return pattern == "" || !re.MatchString(line) })
}

// since returns what has changed between the state before and s. The ID of the session own appears as "own".
func (s storeState) since(before storeState, own session.ID) (d difference) {
	label := strings.NewReplacer(fmt.Sprintf(" %x", own[:]), " own")
	add := func(line string) { d = append(d, generated.ReplaceAllString(label.Replace(line), "*")) }
	for name, value := range s.records {
		if old, existed := before.records[name]; !existed {
			add("created " + name + ": " + value)
		} else if old != value {
			add("changed " + name + ": " + value)
		}
	}
	for name := range before.records {
		if _, exists := s.records[name]; !exists && !strings.HasPrefix(name, "token ") { // tokens only expire
			add("deleted " + name)
		}
	}
	slices.Sort(d)
	return d
}

// findViolations describes each session without an active account, each record without its realm, and
// each unique value that has two owners.
func (s storeState) findViolations() (violations []string) {
	report := func(format string, args ...any) { violations = append(violations, fmt.Sprintf(format, args...)) }
	owners := map[string]string{}
	claim := func(owner, kind string, r realm.Name, values ...string) {
		for _, value := range values {
			key := fmt.Sprintf("%s %s in the realm %s", kind, identity.Key(value), r)
			if other, isTaken := owners[key]; isTaken && other != owner {
				report("%s and %s share the %s", owner, other, key)
			}
			owners[key] = owner
		}
	}
	requireRealm := func(r realm.Name, what string) {
		if _, exists := s.records["realm / "+string(r)]; !exists && r != realm.Root && !identity.IsPseudoRealm(r) {
			report("%s is in the missing realm %s", what, r)
		}
	}
	for _, d := range s.documents {
		requireRealm(d.Realm, fmt.Sprintf("the %s %s", d.Kind, d.ID))
		var group groups.Group
		if d.Kind == realm.KindGroup && json.Unmarshal(d.Body, &group) == nil && group.Removal == nil {
			claim(d.ID, "group ID", d.Realm, group.ID)
		}
		if d.Kind == realm.KindRealm {
			requireRealm(realm.Name(path.Dir(d.ID)), "the realm "+d.ID)
			claim(d.ID, "alias", realm.Root, realm.AliasesOf(d)...)
		}
	}
	for _, user := range s.users {
		requireRealm(user.Realm, "the user "+user.Name)
		claim(user.Name, "ID", user.Realm, user.StableID())
		claim(user.Name, "link", user.Realm, user.Links()...)
		if strings.Contains(s.records[fmt.Sprintf("settings %s %s", user.Realm, realm.DocumentSojourn)], `"uniqueEmail":true`) {
			claim(user.Name, "email address", user.Realm, user.Values(identity.AttributeEmail)...)
		}
	}
	for _, sess := range s.sessions {
		p := sess.Principal
		if !slices.ContainsFunc(s.users, func(u identity.Identity) bool {
			return u.Realm == p.Realm && u.Name == p.Username && u.Status != identity.Inactive
		}) {
			report("%s has a session in the realm %s, but no active account", p.Username, p.Realm)
		}
	}
	return violations
}
