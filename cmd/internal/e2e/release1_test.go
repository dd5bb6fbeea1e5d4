package e2e

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/bcrypt"
	"golang.org/x/crypto/scrypt"

	"sojourn/cmd/internal/secret"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// makeRelease1 makes TestMakeRelease1 regenerate the fixtures that TestFirstReleaseDataDirectory reads.
var makeRelease1 = flag.Bool("make-release1", false, "write the first release's folders anew, with its program")

// release1 is the directory with the fixtures that the first release wrote.
const release1 = "testdata/release1"

// release1State records what the first release returned to its clients before it was stopped.
type release1State struct {
	Password string // the password of the users in Hashes
	Hashes   map[string]string
	Alive    []wire.TokenID // valid sessions; the last two are client-side
	Gone     []wire.TokenID
	Property string      // the first session's property "left"
	Cookie   string      // a persistent cookie of the user bcrypt
	Step     wire.Step   // a login in progress that is stored in the CTS
	Said     [][2]string // commands, and their output in the first release
}

// lasting holds realm settings under which sessions and logins do not expire for years.
var lasting = map[string]string{ //nolint:gochecknoglobals // a table
	"session":        `{"dynamic":{"maxSessionTime":5000000,"maxIdleTime":5000000}}`,
	"authentication": `{"trees":{"authenticationSessionsStateManagement":"CTS","authenticationSessionsMaxDuration":5000000}}`,
}

// TestMakeRelease1 stores every kind of record in a member of the first release. It archives the data directory
// twice: after a kill, and after a graceful shutdown.
func TestMakeRelease1(t *testing.T) {
	if !*makeRelease1 {
		t.Skip("set -make-release1 to regenerate the fixtures")
	}
	old, err := buildFirst()
	must(t, err)
	must(t, os.MkdirAll(release1, 0o755))
	p := newMemberEnvFor(t, t.TempDir(), old)
	m := p.start(t)
	c := m.client(t)
	l := release1State{Password: "Sojourn-2026", Hashes: map[string]string{}}
	run := func(args ...string) string {
		t.Helper()
		out, _ := p.run(t, 0, "", append(args, "--server", m.base(), "--secret", p.secretFile)...)
		return out
	}
	for id, settings := range lasting {
		must(t, c.PutSettings(t.Context(), "/", id, []byte(settings)))
	}
	must(t, c.PutSettings(t.Context(), "/", "amSessionPropertyWhitelist", []byte(`{"sessionPropertyWhitelist":["left"]}`)))
	for kind, hash := range hashes(t, l.Password) {
		must(t, c.CreateUser(t.Context(), "/", wire.User{Name: kind, Hash: wire.Password(hash), Attributes: map[string][]string{"mail": {kind + "@example.com"}}}))
		l.Hashes[kind] = hash
	}
	m.importJourneys(t, "steps.json")
	publishRemember(t, c)
	for range 3 {
		l.Alive = append(l.Alive, login(t, c, "argon2", l.Password))
	}
	_, err = c.SetSessionProperties(t.Context(), l.Alive[0], wire.Properties{{Name: "left", Value: "here"}})
	must(t, err)
	l.Property = "here"
	l.Cookie = loginForCookie(t, m, "bcrypt", l.Password)
	l.Step = *startWithUsername(t, c, "Steps", "bcrypt")
	ended := login(t, c, "bcrypt", l.Password)
	must(t, c.PutSettings(t.Context(), "/", "authentication", []byte(strings.Replace(lasting["authentication"], "{", `{"general":{"statelessSessionsEnabled":true},`, 1))))
	held := []wire.TokenID{login(t, c, "scrypt", l.Password), login(t, c, "scrypt", l.Password), login(t, c, "pbkdf2", l.Password)}
	for _, token := range []wire.TokenID{ended, held[0]} {
		_, err = c.Logout(t.Context(), token)
		must(t, err)
		l.Gone = append(l.Gone, token)
	}
	l.Alive = append(l.Alive, held[1:]...)
	must(t, c.CreateUser(t.Context(), "/", wire.User{Name: "left", Password: "Sojourn-2026"}))
	l.Gone = append(l.Gone, login(t, c, "left", l.Password))
	must(t, c.DeleteUser(t.Context(), "/", "left"))
	for _, command := range []string{"users list", "journeys list", "journeys export Steps", "realms list", "realms settings / --changed", "keys list"} {
		l.Said = append(l.Said, [2]string{command, run(strings.Fields(command)...)})
	}
	run("backup", abs(t, filepath.Join(release1, "backup")))
	text, err := json.MarshalIndent(l, "", "\t")
	must(t, err)
	must(t, os.WriteFile(filepath.Join(release1, "left.json"), text, 0o600))
	key, err := os.ReadFile(p.secretFile)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(release1, "secret"), key, 0o600))
	m.kill(t)
	pack(t, p.data, "killed")
	p.start(t).terminate(t)
	pack(t, p.data, "stopped")
}

func abs(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	must(t, err)
	return path
}

// pack archives a data directory. Its files are mostly sparse.
func pack(t *testing.T, data, name string) {
	t.Helper()
	file := abs(t, filepath.Join(release1, name+".tar.gz"))
	if out, err := exec.Command("tar", "--sparse", "--exclude=ballast", "-czf", file, "-C", data, ".").CombinedOutput(); err != nil {
		t.Fatalf("pack: %v\n%s", err, out)
	}
}

// TestFirstReleaseDataDirectory opens data directories that the first release left after a kill and after a graceful
// shutdown. All data must be present and usable, also after another restart. The same must hold after restoring
// the first release's backup, and after restoring an offline backup of its data directory.
func TestFirstReleaseDataDirectory(t *testing.T) {
	testenv.SkipUnlessSlow(t, "opens four data directories with real members")
	text, err := os.ReadFile(filepath.Join(release1, "left.json"))
	must(t, err)
	var l release1State
	must(t, json.Unmarshal(text, &l))
	for _, name := range []string{"killed", "stopped", "backup", "salvaged"} {
		t.Run(name, func(t *testing.T) {
			p := openRelease1(t, name)
			m := p.start(t)
			restore := func(file string) {
				p.run(t, 0, "", "restore", "--yes", "--server", m.base(), "--secret", p.secretFile, file)
			}
			switch name {
			case "backup":
				restore(abs(t, filepath.Join(release1, "backup")))
			case "salvaged":
				file := filepath.Join(p.dir, "salvaged")
				p.run(t, 0, "", "backup", "--data", openRelease1(t, "killed").data, "--secret", p.secretFile, file)
				restore(file)
			}
			l := l
			l.Alive, l.Gone = slices.Clone(l.Alive), slices.Clone(l.Gone)
			l.checkAll(t, m)
			l.use(t, m)
			m.terminate(t)
			m = p.start(t)
			l.checkSessions(t, m)
			if recoveredFromCheckpoint(m.log.String()) {
				t.Error("after the restart, the member discarded its latest state as incomplete")
			}
		})
	}
}

// openRelease1 returns a memberEnv with the first release's secret. Its data directory is unpacked from the fixtures
// if name is "killed" or "stopped", and is empty otherwise.
func openRelease1(t *testing.T, name string) *memberEnv {
	t.Helper()
	dir := t.TempDir()
	p := &memberEnv{dir: dir, data: filepath.Join(dir, "data"), secretFile: filepath.Join(dir, "secret")}
	key, err := os.ReadFile(filepath.Join(release1, "secret"))
	must(t, err)
	must(t, os.WriteFile(p.secretFile, key, 0o600))
	master, err := secret.Parse(key)
	must(t, err)
	p.operator = client.OperatorToken(master.OperatorToken().Reveal())
	must(t, os.Mkdir(p.data, 0o700))
	if name == "killed" || name == "stopped" {
		if out, err := exec.Command("tar", "-xzf", abs(t, filepath.Join(release1, name+".tar.gz")), "-C", p.data).CombinedOutput(); err != nil {
			t.Fatalf("unpack: %v\n%s", err, out)
		}
	}
	return p
}

func (s *release1State) checkSessions(t *testing.T, m *member) {
	t.Helper()
	c := m.client(t)
	if bad := countInvalid(t, c, s.Alive); bad > 0 {
		t.Errorf("%d of %d sessions are lost", bad, len(s.Alive))
	}
	if bad := countInvalid(t, c, s.Gone); bad < len(s.Gone) {
		t.Errorf("%d of %d ended sessions are valid again", len(s.Gone)-bad, len(s.Gone))
	}
}

// checkAll checks that all data that the first release reported is still present.
func (s *release1State) checkAll(t *testing.T, m *member) {
	t.Helper()
	s.checkSessions(t, m)
	for _, said := range s.Said {
		out, _ := m.env.run(t, 0, "", append(strings.Fields(said[0]), "--server", m.base(), "--secret", m.env.secretFile)...)
		for line := range strings.Lines(said[1]) {
			if line = strings.Join(strings.Fields(line), " "); !strings.Contains(strings.Join(strings.Fields(out), " "), line) {
				t.Errorf("the output of %s no longer contains %q", said[0], line)
			}
		}
	}
	properties, err := m.client(t).SessionProperties(t.Context(), s.Alive[0])
	if err != nil || !slices.Contains(properties, wire.Property{Name: "left", Value: s.Property}) {
		t.Errorf("the session's properties are %v, %v", properties, err)
	}
}

// use continues the stored login, uses the persistent cookie, and logs users in and out.
func (s *release1State) use(t *testing.T, m *member) {
	t.Helper()
	c := m.client(t)
	must(t, client.Credentials("", wire.Password(s.Password))(&s.Step))
	if reply, err := c.Next(t.Context(), "/", s.Step); err != nil || reply.Success == nil {
		t.Errorf("continuing the stored login: %+v, %v; want success", reply, err)
	}
	if a := byCookie(t, m, s.Cookie); !strings.Contains(a, "tokenId") {
		t.Errorf("the persistent cookie was not accepted: %s", a)
	}
	for user := range s.Hashes {
		s.Alive = append(s.Alive, login(t, c, user, s.Password))
	}
	for _, i := range []int{len(s.Alive) - 1, 0} {
		if ended, err := c.Logout(t.Context(), s.Alive[i]); err != nil || !ended {
			t.Errorf("logout: %t, %v", ended, err)
		}
		s.Gone = append(s.Gone, s.Alive[i])
		s.Alive = slices.Delete(s.Alive, i, i+1)
	}
	// A cookie from the first release must not be valid for a new account with the same username.
	must(t, c.DeleteUser(t.Context(), "/", "bcrypt"))
	must(t, c.CreateUser(t.Context(), "/", wire.User{Name: "bcrypt", Password: "Somebody-Else-2"}))
	if a := byCookie(t, m, s.Cookie); strings.Contains(a, "tokenId") {
		t.Error("the persistent cookie of a deleted user is accepted for a new user with the same name")
	}
	ended := s.Alive[:0]
	for _, token := range s.Alive {
		if valid(t, c, token) {
			ended = append(ended, token)
		} else {
			s.Gone = append(s.Gone, token)
		}
	}
	s.Alive = ended
}

// byCookie starts the journey Remember with a persistent cookie.
func byCookie(t *testing.T, m *member, cookie string) string {
	t.Helper()
	_, body := remember(t, m, "Cookie", cookie)
	return body
}

func remember(t *testing.T, m *member, headers ...string) (*http.Response, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, m.base()+"/json/realms/root/authenticate?authIndexType=service&authIndexValue=Remember", http.NoBody)
	must(t, err)
	r.Close = true
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response, err := http.DefaultClient.Do(r)
	must(t, err)
	defer func() { _ = response.Body.Close() }()
	var answer json.RawMessage
	must(t, json.NewDecoder(response.Body).Decode(&answer))
	return response, string(answer)
}

// loginForCookie logs in and returns the persistent cookie that the login sets.
func loginForCookie(t *testing.T, m *member, user, password string) string {
	t.Helper()
	response, body := remember(t, m, "X-OpenAM-Username", user, "X-OpenAM-Password", password)
	for _, cookie := range response.Cookies() {
		if cookie.Name == "session-jwt" {
			return cookie.Name + "=" + cookie.Value
		}
	}
	t.Fatalf("no persistent cookie: %s", body)
	return ""
}

// publishRemember stores the journey Remember. It accepts a persistent cookie, and sets one that is valid for ten
// years after a password login.
func publishRemember(t *testing.T, c *client.Client) {
	t.Helper()
	const years = 87600 // hours
	ids := make([]string, 5)
	for i, node := range [][2]string{
		{"PersistentCookieDecisionNode", fmt.Sprintf(`{"idleTimeout":%d,"useSecureCookie":false}`, years)},
		{"UsernameCollectorNode", "{}"},
		{"PasswordCollectorNode", "{}"},
		{"DataStoreDecisionNode", "{}"},
		{"SetPersistentCookieNode", fmt.Sprintf(`{"idleTimeout":%d,"maxLife":%d,"useSecureCookie":false}`, years, years)},
	} {
		ids[i] = fmt.Sprintf("e2e00000-0000-4000-8000-00000000003%d", i)
		_, err := c.PutNode(t.Context(), "/", node[0], ids[i], []byte(node[1]))
		must(t, err)
	}
	_, err := c.PutTree(t.Context(), "/", "Remember", fmt.Appendf(nil, `{"entryNodeId":%q,"nodes":{
		%q:{"nodeType":"PersistentCookieDecisionNode","displayName":"","connections":{"true":%q,"false":%q}},
		%q:{"nodeType":"UsernameCollectorNode","displayName":"","connections":{"outcome":%q}},
		%q:{"nodeType":"PasswordCollectorNode","displayName":"","connections":{"outcome":%q}},
		%q:{"nodeType":"DataStoreDecisionNode","displayName":"","connections":{"true":%q,"false":%q}},
		%q:{"nodeType":"SetPersistentCookieNode","displayName":"","connections":{"outcome":%q}}}}`,
		ids[0], ids[0], treeSuccess, ids[1], ids[1], ids[2], ids[2], ids[3], ids[3], ids[4], treeFailure, ids[4], treeSuccess))
	must(t, err)
}

// hashes returns cheap hashes of a password, by algorithm name.
func hashes(t *testing.T, password string) map[string]string {
	t.Helper()
	salt := []byte("sixteen bytes ..")
	text := func(b []byte) string { return base64.RawStdEncoding.EncodeToString(b) }
	bcrypted, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
	must(t, err)
	scrypted, err := scrypt.Key([]byte(password), salt, 1<<4, 8, 1, 32)
	must(t, err)
	derived, err := pbkdf2.Key(sha256.New, password, salt, 1000, 32)
	must(t, err)
	return map[string]string{
		"argon2": "$argon2id$v=19$m=64,t=1,p=1$" + text(salt) + "$" + text(argon2.IDKey([]byte(password), salt, 1, 64, 1, 32)),
		"bcrypt": string(bcrypted),
		"scrypt": "$scrypt$ln=4,r=8,p=1$" + text(salt) + "$" + text(scrypted),
		"pbkdf2": "$pbkdf2-sha256$1000$" + strings.ReplaceAll(text(salt)+"$"+text(derived), "+", "."),
	}
}
