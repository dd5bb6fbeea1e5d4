package e2e

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cluster/placement"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// The commits of earlier releases. Current members can run in one cluster with members of the previous release.
const (
	firstReleaseCommit    = "ad181d6"
	release020            = "46cf014"
	release030            = "afa48a9e"
	previousReleaseCommit = "844e8709"
)

// previousBinary provides a prebuilt binary of the previous release, so that the tests need not build it.
var previousBinary = flag.String("previous", "", "program of the previous release; built from the repository's history when empty")

// buildFirst and buildPrevious build the binaries of those releases, once.
var (
	buildFirst    = sync.OnceValues(func() (string, error) { return buildRelease(firstReleaseCommit) })
	buildPrevious = sync.OnceValues(func() (string, error) {
		if *previousBinary != "" {
			return *previousBinary, nil
		}
		return buildRelease(previousReleaseCommit)
	})
)

// buildRelease020 and buildRelease030 build releases 0.2.0 and 0.3.0, once.
var (
	buildRelease020 = sync.OnceValues(func() (string, error) { return buildRelease(release020) })
	buildRelease030 = sync.OnceValues(func() (string, error) { return buildRelease(release030) })
)

// requireRelease returns the binary of an earlier release. It also builds the current one, so that the
// build time does not count against a timeout.
func requireRelease(t *testing.T, buildOld func() (string, error)) string {
	t.Helper()
	old, err := buildOld()
	if errors.Is(err, errNoHistory) {
		testenv.Missing(t, "git and the repository's history")
	}
	must(t, err)
	builtBinary(t)
	return old
}

// buildRelease builds the binary of a commit from the repository's history.
func buildRelease(commit string) (string, error) {
	root, err := exec.Command("git", "rev-parse", "--show-toplevel").Output()
	if err != nil {
		return "", fmt.Errorf("%w: %w", errNoHistory, err)
	}
	dir, binary := filepath.Join(buildDir, commit), filepath.Join(buildDir, "sojourn-"+commit)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", err
	}
	tarball := dir + ".tar"
	archive := exec.Command("git", "archive", "--output", tarball, commit)
	archive.Dir = strings.TrimSpace(string(root))
	if out, err := archive.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %w\n%s", errNoHistory, err, out)
	}
	if out, err := exec.Command("tar", "-xf", tarball, "-C", dir).CombinedOutput(); err != nil {
		return "", fmt.Errorf("unpack %s: %w\n%s", commit, err, out)
	}
	cmd := exec.Command("go", "build", "-trimpath", "-o", binary, "./cmd/sojourn") // -trimpath makes the build cache independent of the directory
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", commit, err, out)
	}
	return binary, nil
}

var errNoHistory = errors.New("the repository's history is not here")

// TestMixedVersions performs a rolling upgrade from the previous release under load, with the feature level held.
// It rolls one member back, upgrades it again, and lets the level rise. No acknowledged session may be lost and no
// logout undone. No login may fail, have to start over or create two sessions. The test also administers users
// through each member at every stage. Afterward, processes of earlier releases must be refused.
func TestMixedVersions(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds other versions and starts three members")
	hold := time.Duration(pick(20, 1, 0)) * time.Second
	old := requireRelease(t, buildPrevious)
	older := requireRelease(t, buildRelease030)
	const workers = 6
	members := startVoters(t, old, 3)
	importUsers(t, members[0].client(t), "user", workers)
	members[0].importJourneys(t, "steps.json")
	lb := newRoundRobin(t, members)
	for _, c := range lb.clients { // the previous release may serve stale configuration briefly after a change
		eventually(t, readyLimit, "the journey is known", func() bool {
			_, err := c.Start(t.Context(), client.Journey{Tree: "Steps"})
			return err == nil
		})
	}

	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	books := make([]*mixedVersionHistory, workers)
	var phase atomic.Int32
	for i := range books {
		books[i] = &mixedVersionHistory{lb: lb, user: fmt.Sprint("user", i), phase: &phase, random: rand.New(rand.NewPCG(uint64(i), 1))}
		load.Go(func() {
			for ctx.Err() == nil && !t.Failed() {
				if err := books[i].round(t.Context()); err != nil {
					t.Errorf("%s, %s: %v", phases[phase.Load()], books[i].user, err)
				}
			}
		})
	}
	pause := func() {
		select {
		case <-time.After(hold):
		case <-t.Context().Done():
		}
	}
	waiting := &mixedVersionHistory{lb: lb, user: "user0", phase: &phase}
	replace := func(i int, binary string, flags ...string) {
		steps, begun := waiting.startPendingLogins(t, 12), time.Now()
		members[i].terminate(t)
		members[i] = members[i].restartWith(t, binary, members, flags...)
		members[i].waitHealthy(t, len(members))
		replaced := time.Since(begun)
		pause()
		exerciseUserAdmin(t, lb.clients, fmt.Sprintf("-%d-%d", phase.Load(), i))
		begun = time.Now()
		waiting.finish(t, steps)
		t.Logf("%s: replaced a member in %v, finished %d logins in %v", phases[phase.Load()],
			replaced.Round(time.Millisecond), len(steps), time.Since(begun).Round(time.Millisecond))
	}
	pause()
	phase.Store(phaseMixed)
	replace(0, "", "--set", "cluster.compatibleWith="+placement.PreviousRelease)
	replace(1, "")
	replace(2, "")
	requireLevel(t, members, placement.OldestProtocol)
	requireRefused(t, older, members[0], "upgrade its cluster to 0.4.0 first")
	phase.Store(phaseBack)
	replace(1, old)
	phase.Store(phaseNew)
	replace(1, "")
	replace(0, "")
	requireLevel(t, members, placement.Protocol)
	requireRefused(t, old, members[0], "the cluster's feature level has risen")
	stop()
	load.Wait()

	var sum mixedCounts
	for _, b := range append(books, waiting) {
		sum.add(b.counts)
		for i, c := range lb.clients {
			if err := b.check(t.Context(), c); err != nil {
				t.Errorf("final check, member %d, %s: %v", i, b.user, err)
			}
		}
	}
	t.Logf("%d logins, %d wrong passwords rejected, %d logouts, %d validations; %d last steps repeated; %d requests retried",
		sum.logins, sum.wrong, sum.logouts, sum.validations, sum.repeats, lb.refused.Load())
	for p, lost := range sum.lost {
		if lost > 0 {
			t.Errorf("%s: %d logins in progress had to start over", phases[p], lost)
		}
	}
	if sum.logins < 100 || sum.logouts < 20 || sum.wrong == 0 || sum.repeats == 0 {
		t.Error("too little load: want at least 100 logins, 20 logouts, one wrong password and one repeated step")
	}
	members[1].terminate(t)
	requireDataRefused(t, old, members[1])
	requireLevel(t, []*member{members[1].restartWith(t, "", members)}, placement.Protocol)
}

// The phases of an upgrade.
const (
	phaseOld = iota
	phaseMixed
	phaseBack
	phaseNew
)

var phases = [...]string{phaseOld: "all previous", phaseMixed: "mixed", phaseBack: "one rolled back", phaseNew: "upgrade completed"}

type mixedCounts struct {
	logins, wrong, logouts, validations, repeats int
	lost                                         [len(phases)]int // by the phase in which the journey began
}

func (c *mixedCounts) add(d mixedCounts) {
	c.logins += d.logins
	c.wrong += d.wrong
	c.logouts += d.logouts
	c.validations += d.validations
	c.repeats += d.repeats
	for i, n := range d.lost {
		c.lost[i] += n
	}
}

// mixedVersionHistory records the responses that one user's clients received.
type mixedVersionHistory struct {
	lb               *roundRobin
	user             string
	phase            *atomic.Int32
	random           *rand.Rand
	alive, loggedOut []wire.TokenID
	counts           mixedCounts
}

// errBegin means that the login was lost and must start over.
var errBegin = errors.New("begin again")

// journey runs the journey Steps and returns the session token, or "" if the login was rejected.
func (h *mixedVersionHistory) journey(ctx context.Context, password string) (wire.TokenID, error) {
	reply, err := h.lb.start(ctx, "Steps")
	if err != nil {
		return "", fmt.Errorf("start: %w", err)
	}
	for _, value := range []string{h.user, password} {
		if reply.Step == nil {
			return "", fmt.Errorf("no step: %+v", reply)
		}
		last := *reply.Step
		if reply, err = h.lb.next(ctx, last, value); err != nil {
			return "", mixedVerdict(err)
		}
		if reply.Success == nil || h.random.IntN(4) > 0 {
			continue
		}
		h.counts.repeats++ // each time at another member
		again, err := h.lb.next(ctx, last, value)
		switch verdict := mixedVerdict(err); {
		case err == nil && again.Success != nil && again.Success.TokenID == reply.Success.TokenID:
		case err != nil && errors.Is(verdict, errBegin): // the server reports that the login has ended
		default:
			return "", fmt.Errorf("the last step, repeated, gives something else: %+v, %w", again, err)
		}
	}
	if reply.Success == nil {
		return "", fmt.Errorf("no end: %+v", reply)
	}
	return reply.Success.TokenID, nil
}

// mixedVerdict classifies the error of a login step. It returns nil for a rejected login, errBegin for a lost
// login, and err otherwise.
func mixedVerdict(err error) error {
	var said *client.Error
	switch {
	case !errors.As(err, &said) || said.Status != http.StatusUnauthorized:
		return err
	case said.Message == "Login failure":
		return nil
	case said.Message == "Session has timed out":
		return errBegin
	}
	return err
}

// startPendingLogins starts n logins and answers their first step.
func (h *mixedVersionHistory) startPendingLogins(t *testing.T, n int) []wire.Step {
	t.Helper()
	var steps []wire.Step
	for len(steps) < n {
		reply, err := h.lb.start(t.Context(), "Steps")
		must(t, err)
		if reply, err = h.lb.next(t.Context(), *reply.Step, h.user); errors.Is(mixedVerdict(err), errBegin) {
			h.counts.lost[h.phase.Load()]++
			continue
		}
		must(t, err)
		steps = append(steps, *reply.Step)
	}
	return steps
}

// finish answers the last step of each login. Each must create a session or have to start over.
func (h *mixedVersionHistory) finish(t *testing.T, steps []wire.Step) {
	t.Helper()
	for _, step := range steps {
		reply, err := h.lb.next(t.Context(), step, cheapPassword)
		switch {
		case err == nil && reply.Success != nil:
			h.counts.logins++
			h.alive = append(h.alive, reply.Success.TokenID)
		case errors.Is(mixedVerdict(err), errBegin):
			h.counts.lost[h.phase.Load()]++
		default:
			t.Errorf("%s: a login with the correct password ended with %+v, %v", phases[h.phase.Load()], reply, err)
		}
	}
}

// round performs one login, sometimes with a wrong password, and usually one logout. It also validates one session
// that must be valid and one that must not.
func (h *mixedVersionHistory) round(ctx context.Context) error {
	phase := h.phase.Load()
	wrong := h.random.IntN(8) == 0
	password := cheapPassword
	if wrong {
		password = "a wrong password"
	}
	token, err := h.journey(ctx, password)
	switch {
	case errors.Is(err, errBegin):
		h.counts.lost[phase]++
		return nil
	case err != nil:
		return err
	case wrong != (token == ""):
		return fmt.Errorf("the wrong password was %t, and there is a session: %t", wrong, token != "")
	case wrong:
		h.counts.wrong++
		return nil
	}
	h.counts.logins++
	h.alive = append(h.alive, token)
	if err := h.validate(ctx, h.alive[h.random.IntN(len(h.alive))], true); err != nil {
		return err
	}
	if h.random.IntN(3) > 0 {
		i := h.random.IntN(len(h.alive))
		ended := h.alive[i]
		err := h.lb.tryMembers(ctx, func(ctx context.Context, c *client.Client) error {
			_, err := c.Logout(ctx, ended)
			return err
		})
		if err != nil {
			return fmt.Errorf("logout: %w", err)
		}
		h.alive = slices.Delete(h.alive, i, i+1)
		h.loggedOut = append(h.loggedOut, ended)
		h.counts.logouts++
	}
	if len(h.loggedOut) == 0 {
		return nil
	}
	return h.validate(ctx, h.loggedOut[h.random.IntN(len(h.loggedOut))], false)
}

func (h *mixedVersionHistory) validate(ctx context.Context, token wire.TokenID, want bool) error {
	h.counts.validations++
	var v wire.Validation
	err := h.lb.tryMembers(ctx, func(ctx context.Context, c *client.Client) (err error) {
		v, err = c.Validate(ctx, token)
		return err
	})
	if err == nil && v.Valid != want {
		err = fmt.Errorf("a session is called valid: %t, want %t", v.Valid, want)
	}
	return err
}

// check verifies that one member reports the correct state for every session.
func (h *mixedVersionHistory) check(ctx context.Context, c *client.Client) error {
	one := &roundRobin{clients: []*client.Client{c}}
	for want, tokens := range map[bool][]wire.TokenID{true: h.alive, false: h.loggedOut} {
		for _, token := range tokens {
			if err := (&mixedVersionHistory{lb: one}).validate(ctx, token, want); err != nil {
				return err
			}
		}
	}
	return nil
}
