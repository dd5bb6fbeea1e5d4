package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// released is the commit of the earlier release that TestSupportDesk upgrades from.
const released = "f36d9540"

var buildReleased = sync.OnceValues(func() (string, error) { return buildRelease(released) })

// supportTerminal simulates a support user at a terminal.
type supportTerminal struct {
	t       *testing.T
	home    string
	members []*member
	turn    int
	// stderr is the standard error of the last command.
	stderr string
}

// run runs a command against the next member as the logged-in user, and returns its standard output.
func (s *supportTerminal) run(stdin string, args ...string) string {
	s.t.Helper()
	s.turn++
	m := s.members[s.turn%len(s.members)]
	return s.runAt(m, stdin, args...)
}

func (s *supportTerminal) runAt(m *member, stdin string, args ...string) string {
	s.t.Helper()
	binary := builtBinary(s.t)
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Env = append(environment(), "HOME="+s.home, "XDG_CONFIG_HOME="+s.home, "SOJOURN_SERVER="+m.base())
	cmd.Stdin = strings.NewReader(stdin)
	var out, said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &said
	if err := cmd.Run(); err != nil {
		s.t.Errorf("at %s: sojourn %q: %v\n%s%s", m.Name, args, err, out.String(), said.String())
	}
	s.stderr = said.String()
	return out.String()
}

// TestSupportDesk checks that a support user can answer each common question about past logins with one command at
// any member. Before the questions, all members restart: one gracefully, one after a kill, and one for an upgrade
// from an earlier release. Unlocking an account and resetting a password must also take one command each.
func TestSupportDesk(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds an earlier release and starts three members of it")
	old, err := buildReleased()
	if errors.Is(err, errNoHistory) {
		testenv.Missing(t, "git and the repository's history")
	}
	must(t, err)
	builtBinary(t) // build now, so that the build time does not count against a timeout
	members := startVoters(t, old, 3)
	restart := func(i int) {
		t.Helper()
		members[i] = members[i].restartWith(t, "", []*member{members[(i+1)%3], members[(i+2)%3]})
		members[i].waitHealthy(t, 3)
	}
	for i := range 2 {
		members[i].terminate(t)
		restart(i)
	}

	const password, other = "Correct-Horse-7", "Another-Horse-8"
	operator := members[0].client(t)
	must(t, operator.PutSettings(t.Context(), "/", "authentication", []byte(`{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":3}}`)))
	for _, who := range []wire.User{
		{Name: "anna", Password: password},
		{Name: "bert", Password: password, Status: "Inactive"},
		{Name: "carl"},
		{Name: "dora", Password: password},
		{Name: "desk", Password: password, Attributes: map[string][]string{"sojournRole": {"support"}}},
	} {
		must(t, operator.CreateUser(t.Context(), "/", who))
	}
	publishPinned(t, operator)
	_, err = operator.PutTree(t.Context(), "/", "Pinned", pinnedTree("two"))
	must(t, err)
	logsIn := func(c *client.Client, tree, name, with string) (in bool, asked *wire.Step, token wire.TokenID) {
		t.Helper()
		reply, err := c.Start(t.Context(), client.Journey{Tree: tree, Username: name, Password: wire.Password(with)})
		if err != nil && !client.IsStatus(err, http.StatusUnauthorized) {
			t.Errorf("login of %s: %v", name, err)
		}
		if reply.Success != nil {
			return true, nil, reply.Success.TokenID
		}
		return false, reply.Step, ""
	}
	from, err := client.New(client.Config{Base: members[1].base(), Transport: &http.Transport{
		DisableKeepAlives: true, DialContext: (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 7, 7)}}).DialContext,
	}})
	must(t, err)
	defer from.Close()
	_, _, stolen := logsIn(from, "Login", "anna", password)
	for i := range 6 {
		c := members[i%2].client(t)
		logsIn(c, "Login", "anna", "mistyped")
		for range 3 {
			logsIn(c, "Pinned", "dora", password)
		}
	}
	logsIn(operator, "Login", "bert", password)
	logsIn(operator, "Login", "carl", password)
	logsIn(operator, "Login", "nobody", password)

	d := &supportTerminal{t: t, home: t.TempDir(), members: members}
	login := func(m *member) {
		d.runAt(m, password, "login", "--user", "desk", "--journey", "Login", "--password-stdin")
	}
	login(members[0])
	var program struct{ Version string }
	must(t, json.Unmarshal([]byte(d.runAt(members[0], "", "version", "--json")), &program))
	runs := func() (names []string) {
		var listed []wire.ClusterMember
		must(t, json.Unmarshal([]byte(d.runAt(members[0], "", "members", "--json")), &listed))
		for _, m := range listed {
			if m.Version == program.Version {
				names = append(names, m.Name)
			}
		}
		slices.Sort(names)
		return names
	}
	if got := runs(); !slices.Equal(got, []string{members[1].Name, members[0].Name}) {
		t.Errorf("with one member on the earlier release, the current version is listed for %q, want the other two", got)
	}
	members[0].terminate(t)
	restart(0)
	members[1].kill(t)
	restart(1)
	members[2].terminate(t)
	restart(2)
	for _, m := range members {
		login(m)
	}

	says := func(question string, answer string, want ...string) {
		t.Helper()
		for _, text := range want {
			if !strings.Contains(answer, text) {
				t.Errorf("%s The output does not contain %q:\n%s", question, text, answer)
			}
		}
	}
	for range members { // every member gives the same result
		says("Why can't Anna log in?", d.run("", "logins", "--user", "anna", "--limit", "1"), "the account is locked")
	}
	says("Why can't Bert?", d.run("", "logins", "--user", "bert"), "the account is inactive")
	says("Why can't Carl?", d.run("", "logins", "--user", "carl"), "the user has no password")
	d.run("", "users", "enable", "anna")
	c := members[2].client(t)
	if in, _, _ := logsIn(c, "Login", "anna", password); !in {
		t.Error("Anna is not unlocked")
	}
	if !valid(t, c, stolen) {
		t.Error("the stolen session ended before the password was reset")
	}
	d.run(other, "users", "passwd", "anna", "--must-change", "--password-stdin")
	if valid(t, c, stolen) {
		t.Error("the stolen session is still valid after the password reset")
	}
	if in, _, _ := logsIn(c, "Login", "anna", password); in {
		t.Error("the stolen password is still accepted")
	}
	if in, asked, _ := logsIn(c, "Login", "anna", other); in || asked == nil {
		t.Error("Anna was not prompted to change the password that was set with --must-change")
	}
	night := d.run("", "logins", "--from", "127.0.7.0/24", "--since", "18h")
	says("Who logged in from this address?", night, "anna", "succeeded", "127.0.7.7")
	if lines := strings.Count(night, "\n"); lines != 2 {
		t.Errorf("want a header and one login from the IP address range, got:\n%s", night)
	}
	fails := strings.Split(d.run("", "logins", "--count", "journey", "--since", "1d"), "\n")
	says("Which journey fails most?", fails[1], "18 ", "Pinned")
	says("How many logins a minute?", d.run("", "logins", "--count", "minute", "--limit", "5"), "SUCCEEDED", time.Now().Format("2006-01-02 "))

	if got := runs(); len(got) != len(members) {
		t.Errorf("after the upgrade, the current version is listed for %q, want all members", got)
	}
	for _, m := range members[:2] {
		for range 4 {
			logsIn(m.client(t), "Login", "desk", password)
		}
	}
	withStarvedMember(t, members[2], func() {
		var crowd sync.WaitGroup
		for range 20 {
			crowd.Go(func() { // some logins may wait too long and be rejected
				_, _ = c.Start(t.Context(), client.Journey{Tree: "Login", Username: "desk", Password: password})
			})
		}
		crowd.Wait()
	})
	d.run("", "members")
	says("Which member is slow?", d.stderr, members[2].Name+" is slow: a login takes ")
}

// withStarvedMember runs do while the member is frozen seven eighths of the time, as if a noisy neighbor used its CPU.
func withStarvedMember(t *testing.T, m *member, do func()) {
	t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		do()
	}()
	turn := time.NewTicker(10 * time.Millisecond)
	defer turn.Stop()
	defer m.thaw(t)
	for n := 0; ; n++ {
		select {
		case <-turn.C:
		case <-done:
			return
		}
		switch n % 8 {
		case 0:
			m.thaw(t)
		case 1:
			m.freeze(t)
		}
	}
}
