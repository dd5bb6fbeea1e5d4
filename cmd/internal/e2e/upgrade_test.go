package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"sojourn/cluster/placement"
	"sojourn/internal/testenv"
)

// upgradeRealms have each journey store and each kind of session.
var upgradeRealms = []testRealm{newTestRealm("In-Memory", false), newTestRealm("CTS", true), newTestRealm("JWT", false)}

// ldapRealm has its users in an LDAP directory.
var ldapRealm = testRealm{path: "/ldap", journeyStore: "CTS"}

// upgradeTest is a cluster that an earlier release has set up.
type upgradeTest struct {
	*testCluster

	oldBinary string
	ldapUser  *testUser
}

func startOldCluster(t *testing.T, buildOld func() (string, error), size int) *upgradeTest {
	t.Helper()
	oldBinary := requireRelease(t, buildOld)
	u := &upgradeTest{oldBinary: oldBinary, ldapUser: newTestUser(ldapRealm.path, "ldap")}
	u.testCluster = startTestCluster(t, oldBinary, size, startLDAPServer(t, []*testUser{u.ldapUser})...)
	u.createRealm(t, ldapRealm, 0)
	u.registerOAuthClient(t, ldapRealm.path)
	for _, r := range upgradeRealms {
		u.createRealm(t, r, upgradeLockoutLimit)
		u.registerOAuthClient(t, r.path)
	}
	return u
}

// startRelease030 starts a release that records no authentication methods, so after the upgrade its logins
// must verify the password again before they change a credential.
func startRelease030(t *testing.T, size int) *upgradeTest {
	t.Helper()
	u := startOldCluster(t, buildRelease030, size)
	u.reauthentication = []prompt{promptPassword}
	return u
}

// upgradeCheck is a subtest that is prepared at one stage of an upgrade and may run at a later one.
type upgradeCheck struct {
	name string
	run  func(*testing.T)
}

func (c *upgradeCheck) String() string { return c.name }

func runChecks(t *testing.T, name string, checks []*upgradeCheck) {
	t.Helper()
	runConcurrently(t, name+":", checks, func(t *testing.T, c *upgradeCheck) { c.run(t) })
}

// createProbes creates every probe in a realm, for use at one member.
func (u *upgradeTest) createProbes(t *testing.T, r testRealm, at int, probes []upgradeProbe) (checks []*upgradeCheck) {
	t.Helper()
	var creations []*upgradeCheck
	for _, probe := range probes {
		check := &upgradeCheck{name: fmt.Sprintf("%s in %s at member %d", probe.name, r, at)}
		checks = append(checks, check)
		creations = append(creations, &upgradeCheck{check.name, func(t *testing.T) {
			use := probe.create(t, u.testCluster, r.path)
			check.run = func(t *testing.T) { use(t, at) }
		}})
	}
	runChecks(t, "create", creations)
	return checks
}

func (u *upgradeTest) createLDAPProbe(t *testing.T, at int) []*upgradeCheck {
	t.Helper()
	return u.createProbes(t, ldapRealm, at, []upgradeProbe{{name: "user", create: func(t *testing.T, c *testCluster, _ string) func(*testing.T, int) {
		return createLDAPProbe(t, c, u.ldapUser)
	}}})
}

// createForAllMembers creates the probes once for each member. turn decides which realm goes with which.
func (u *upgradeTest) createForAllMembers(t *testing.T, turn int) (checks []*upgradeCheck) {
	t.Helper()
	for at := range u.members {
		r := upgradeRealms[(turn+at)%len(upgradeRealms)]
		checks = slices.Concat(checks, u.createProbes(t, r, at, upgradeProbes), u.createLDAPProbe(t, at))
	}
	return checks
}

// listAccountChecks returns the checks that need no preparation, once for each member.
func (u *upgradeTest) listAccountChecks(turn int) (checks []*upgradeCheck) {
	for at := range u.members {
		realm := upgradeRealms[(turn+at)%len(upgradeRealms)].path
		checks = append(checks,
			&upgradeCheck{fmt.Sprint("password change at member ", at), func(t *testing.T) { checkPasswordChange(t, u.testCluster, realm, at) }},
			&upgradeCheck{"lockout in " + realm[1:], func(t *testing.T) { checkLockoutLimit(t, u.testCluster, realm) }})
	}
	return checks
}

var ruleProbes = []upgradeProbe{{name: "new rules", create: createRuleProbe}}

// electLeader restarts leaders until one of the wanted members leads.
func (u *upgradeTest) electLeader(t *testing.T, wanted ...int) {
	t.Helper()
	for range 20 {
		leader := u.findLeader(t)
		if slices.Contains(wanted, leader) {
			return
		}
		u.restartMember(t, leader, u.members[leader].env.binary)
	}
	t.Fatalf("none of the members %v becomes the leader", wanted)
}

// TestUpgradeCluster upgrades three members from the previous release one at a time, and rolls one back on
// the way. At each stage, every member must accept what that release has issued and what the stage before has
// issued, with no additional prompt. Logins and enrollments go to old and new members in turn.
func TestUpgradeCluster(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds the previous release")
	u := startOldCluster(t, buildPrevious, 3)
	last := u.findLeader(t)
	a, b := u.listOthers(last)[0], u.listOthers(last)[1]
	stages := []struct {
		name  string
		enter func()
	}{
		{"one upgraded, old leader", func() {
			u.restartMember(t, a, "")
			u.electLeader(t, b, last)
		}},
		{"two upgraded, new leader", func() {
			u.restartMember(t, b, "")
			u.electLeader(t, a, b)
		}},
		{"one rolled back", func() {
			if u.findLeader(t) == a {
				a, b = b, a
			}
			u.restartMember(t, a, u.oldBinary)
		}},
		{"all upgraded", func() {
			u.restartMember(t, a, "")
			u.restartMember(t, last, "")
			requireLevel(t, u.members, placement.Protocol)
		}},
	}
	fromOldRelease := make([][]*upgradeCheck, len(stages))
	for i := range stages {
		fromOldRelease[i] = u.createForAllMembers(t, i)
	}
	var fromStageBefore []*upgradeCheck
	for i, stage := range stages {
		stage.enter()
		runChecks(t, stage.name+", issued by the previous release", fromOldRelease[i])
		runChecks(t, stage.name+", issued one stage earlier", fromStageBefore)
		runChecks(t, stage.name, u.listAccountChecks(i))
		if i < len(stages)-1 {
			fromStageBefore = u.createForAllMembers(t, i)
		}
	}
}

// TestUpgradeStoppedCluster stops all members of release 0.3.0, which cannot run together with this one, and
// starts them upgraded. The process registry then still describes the old processes. The members must accept
// what 0.3.0 has issued, and apply the new rules even while the last member is down.
func TestUpgradeStoppedCluster(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds release 0.3.0")
	u := startRelease030(t, 3)
	r := upgradeRealms[1] // its waiting logins are in the token store, and outlive all members
	rules := u.createProbes(t, r, 0, ruleProbes)
	issued := slices.Concat(u.createProbes(t, r, 2, upgradeProbes), u.createLDAPProbe(t, 1))
	for _, m := range u.members {
		m.kill(t)
	}
	var quorum sync.WaitGroup
	stopped := slices.Clone(u.members)
	for i := range 2 {
		quorum.Go(func() { u.members[i] = stopped[i].restartWith(t, "", stopped, u.flags...) })
	}
	if quorum.Wait(); t.Failed() {
		return
	}
	runChecks(t, "one member down", rules)
	requireLevel(t, u.members[:2], placement.OldestProtocol)

	u.startMember(t, 2, "")
	requireLevel(t, u.members, placement.Protocol)
	runChecks(t, "all upgraded", slices.Concat(issued, u.listAccountChecks(0)))
}

// TestUpgradeSingleServer upgrades a server of release 0.3.0, and restores its backup on a new server.
// Both must accept what 0.3.0 has issued, and apply the new rules from their first request on.
func TestUpgradeSingleServer(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds release 0.3.0")
	u := startRelease030(t, 1)
	// survive lists the journey stores whose waiting logins must continue.
	createAll := func(survive ...string) (rules, others []*upgradeCheck) {
		for _, r := range upgradeRealms {
			probes := slices.DeleteFunc(slices.Clone(upgradeProbes), func(p upgradeProbe) bool { return p.waits && !slices.Contains(survive, r.journeyStore) })
			rules, others = append(rules, u.createProbes(t, r, 0, ruleProbes)...), append(others, u.createProbes(t, r, 0, probes)...)
		}
		return rules, append(others, u.createLDAPProbe(t, 0)...)
	}
	rulesAfterUpgrade, afterUpgrade := createAll("CTS", "JWT")
	rulesAfterRestore, afterRestore := createAll("CTS")
	backup := filepath.Join(t.TempDir(), "backup")
	u.runCommand(t, 0, "backup", backup)

	u.restartMember(t, 0, "")
	runChecks(t, "upgraded", rulesAfterUpgrade)
	runChecks(t, "upgraded", slices.Concat(afterUpgrade, u.listAccountChecks(0)))

	u.members[0].terminate(t)
	u.members[0].env.data = filepath.Join(t.TempDir(), "data")
	u.startMember(t, 0, "")
	u.members[0].env.run(t, 0, "", append([]string{"restore", backup, "--yes"}, u.serverFlags(0)...)...)
	requireLevel(t, u.members, placement.Protocol)
	runChecks(t, "restored", rulesAfterRestore)
	runChecks(t, "restored", slices.Concat(afterRestore, u.listAccountChecks(1)))
}
