package e2e

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"sojourn/internal/testenv"
)

// upgradeRealms have each journey store and each kind of session.
var upgradeRealms = []testRealm{newTestRealm("In-Memory", false), newTestRealm("CTS", true), newTestRealm("JWT", false)}

// ldapRealm has its users in an LDAP directory.
var ldapRealm = testRealm{path: "/ldap", journeyStore: "CTS"}

// upgradeTest is a cluster that release 0.3.0 has set up.
type upgradeTest struct {
	*testCluster

	oldBinary string
	ldapUser  *testUser
}

func startOldCluster(t *testing.T, size int) *upgradeTest {
	t.Helper()
	oldBinary, err := buildRelease030()
	if errors.Is(err, errNoHistory) {
		testenv.Missing(t, "git and the repository's history")
	}
	must(t, err)
	_, err = build()
	must(t, err)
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

// TestUpgradeCluster upgrades three members from release 0.3.0 one at a time, and rolls one back on the
// way. At each stage, every member must accept what 0.3.0 has issued and what the stage before has issued,
// with no additional prompt. Logins and enrollments go to old and new members in turn. As soon as the last
// member is upgraded, the new rules must apply to the journeys that 0.3.0 has stored.
func TestUpgradeCluster(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds release 0.3.0")
	u := startOldCluster(t, 3)
	last := u.findLeader(t)
	a, b := u.listOthers(last)[0], u.listOthers(last)[1]
	var rules []*upgradeCheck
	for at := range u.members {
		rules = append(rules, u.createProbes(t, upgradeRealms[at], at, ruleProbes)...)
	}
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
			runChecks(t, "at once", rules)
		}},
	}
	fromOldRelease := make([][]*upgradeCheck, len(stages))
	for i := range stages {
		fromOldRelease[i] = u.createForAllMembers(t, i)
	}
	var fromStageBefore []*upgradeCheck
	for i, stage := range stages {
		stage.enter()
		runChecks(t, stage.name+", issued by 0.3.0", fromOldRelease[i])
		runChecks(t, stage.name+", issued one stage earlier", fromStageBefore)
		runChecks(t, stage.name, u.listAccountChecks(i))
		if i < len(stages)-1 {
			fromStageBefore = u.createForAllMembers(t, i)
		}
	}
}

// TestUpgradeWithMemberDown restarts a member while another one is down, so that the restarted member
// cannot ask it for its release. It must write nothing that an absent 0.3.0 member cannot read, and must
// not suspend the new rules for an absent member that was upgraded.
func TestUpgradeWithMemberDown(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds release 0.3.0")
	u := startOldCluster(t, 3)
	const restarted, other, absent = 0, 1, 2
	r := upgradeRealms[1] // its waiting logins are in the token store, and outlive any member
	var afterKill []*upgradeCheck
	for at := range u.members {
		afterKill = append(afterKill, u.createProbes(t, r, at, ruleProbes)...)
	}
	afterRestart := u.createProbes(t, r, restarted, ruleProbes)
	user := u.createUser(t, r.path, "user", 1)

	u.restartMember(t, other, "")
	u.awaitReplicas(t)
	u.members[absent].terminate(t)
	u.members[restarted].terminate(t)
	u.startMember(t, restarted, "")
	waiting := u.newAgent(user, restarted).startJourney(t, "Login").advanceTo(t, promptTOTP)
	u.startMember(t, absent, u.oldBinary)
	waiting.moveTo(absent).requireSuccess(t, promptTOTP)

	u.awaitReplicas(t)
	u.members[absent].kill(t) // the others still list its process for some seconds
	u.startMember(t, absent, "")
	runChecks(t, "last member killed and upgraded", afterKill)

	u.members[absent].terminate(t)
	u.members[restarted].terminate(t)
	u.startMember(t, restarted, "")
	runChecks(t, "restarted", afterRestart)
}

// TestUpgradeSingleServer upgrades a server of release 0.3.0, and restores its backup on a new server.
// Both must accept what 0.3.0 has issued, and apply the new rules from their first request on.
func TestUpgradeSingleServer(t *testing.T) {
	testenv.SkipUnlessLong(t, "builds release 0.3.0")
	u := startOldCluster(t, 1)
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
	runChecks(t, "restored", rulesAfterRestore)
	runChecks(t, "restored", slices.Concat(afterRestore, u.listAccountChecks(1)))
}
