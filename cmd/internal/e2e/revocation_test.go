package e2e

import (
	"crypto/rand"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"sojourn/internal/testenv"
)

// listAllRealms returns a realm for each store of logins and each kind of session.
func listAllRealms() (realms []testRealm) {
	for _, store := range []string{"In-Memory", "CTS", "JWT"} {
		realms = append(realms, newTestRealm(store, false), newTestRealm(store, true))
	}
	return realms
}

// killTime is when a member is killed, relative to the password changes of a round.
type killTime string

const (
	killBefore killTime = "before"
	// killDuring is as soon as one new password is stored, while the other changes are in progress.
	killDuring killTime = "during"
	killAfter  killTime = "after"
)

// TestRevocationAcrossKill changes passwords on three members, one of which is killed with SIGKILL.
// After a change has returned, no member accepts an older login, link, cookie or session, and all
// accept the new password. That includes the killed member, from the moment it is ready again.
//
// Each round has a user for each realm and each way to change a password. Half of them send the change
// to the member that is killed. The short form has one round and two realms.
func TestRevocationAcrossKill(t *testing.T) {
	testenv.SkipUnlessSlow(t, "kills real members")
	realms, times, roles := listAllRealms(), []killTime{killDuring, killBefore, killAfter}, []string{"leader", "follower"}
	if !testenv.Long() {
		realms, times, roles = []testRealm{realms[0], realms[len(realms)-1]}, times[:1], roles[:1]
	}
	c := startTestCluster(t, "", 3)
	for _, r := range realms {
		c.createRealm(t, r, 0) // with lockout, the logins that race the change would lock the account
	}
	round := 0
	for _, when := range times {
		for _, role := range roles {
			victim := c.findLeader(t)
			if role == "follower" {
				victim = c.listOthers(victim)[0]
			}
			t.Logf("the %s is killed %s the changes", role, when)
			runRevocationRound(t, c, planRevocations(c, realms, victim, round), victim, when)
			round++
		}
	}
}

func planRevocations(c *testCluster, realms []testRealm, victim, round int) (cases []*revocationCase) {
	for i, r := range realms {
		for j, way := range passwordChanges {
			route := c.listOthers(victim)
			if (i+j+round/2)%2 == 0 {
				route = slices.Insert(route, 0, victim)
			}
			cases = append(cases, &revocationCase{cluster: c, realm: r, way: way, route: route})
		}
	}
	return cases
}

func runRevocationRound(t *testing.T, c *testCluster, cases []*revocationCase, victim int, when killTime) {
	runConcurrently(t, "prepare", cases, func(t *testing.T, rc *revocationCase) { rc.prepare(t) })
	c.awaitReplicas(t)
	process := c.members[victim]
	if when == killBefore {
		process.kill(t)
	}
	onStored := func() {}
	if when == killDuring {
		onStored = sync.OnceFunc(func() { _ = process.cmd.Process.Kill() }) // kill below reports errors
	}
	runConcurrently(t, "change", cases, func(t *testing.T, rc *revocationCase) {
		rc.changeWhileLoggingIn(t, onStored)
		if when != killAfter {
			rc.checkRevoked(t, c.listOthers(victim)...)
		}
	})
	process.kill(t)
	if when == killAfter {
		runConcurrently(t, "survivors", cases, func(t *testing.T, rc *revocationCase) { rc.checkRevoked(t, c.listOthers(victim)...) })
	}
	c.startMember(t, victim, "")
	runConcurrently(t, "restarted", cases, func(t *testing.T, rc *revocationCase) { rc.checkRevoked(t, victim) })
}

// revocationCase is one user whose password is changed.
type revocationCase struct {
	cluster *testCluster
	realm   testRealm
	way     passwordChange
	// route lists members. The change goes to the first one that is running.
	route []int

	user *testUser
	// change makes the prepared password change.
	change func(*testing.T)
	// remembered has a session and a remember-me cookie.
	remembered *userAgent
	// waiting and links hold one set for each member, because a refusal uses them up.
	waiting [3][]*loginRun
	links   [3]string
	// racingSessions and racingLogins used the old password while it was being changed.
	racingSessions []*userAgent
	racingLogins   []*loginRun
	// bystander holds a login of another user for each member, which must still succeed.
	bystander [3]*loginRun
}

func (rc *revocationCase) String() string { return rc.realm.String() + " " + rc.way.name }

func (rc *revocationCase) prepare(t *testing.T) {
	const apps = 24 // one for each code, because a refused code may or may not advance its app's clock
	c := rc.cluster
	rc.user = c.createUser(t, rc.realm.path, "user", apps)
	rc.remembered = c.newAgent(rc.user).logIn(t, "RememberMe", promptCredentials, promptTOTP, promptRememberMe)
	bystander := c.createUser(t, rc.realm.path, "bystander", len(rc.bystander))
	for i := range rc.waiting {
		rc.links[i] = c.newAgent(rc.user, i).requestResetLink(t)
		reset := c.newAgent(rc.user, i, (i+1)%3, (i+2)%3) // spreads the emails, because a member sends only four to one recipient
		rc.waiting[i] = []*loginRun{
			c.newAgent(rc.user).startJourney(t, "Login").advanceTo(t, promptTOTP),
			reset.openLink(t, reset.requestResetLink(t)).advanceTo(t, promptNewPassword),
			rc.remembered.cloneAt().startJourney(t, "UpdatePassword").advanceTo(t, promptNewPassword),
		}
		rc.bystander[i] = c.newAgent(bystander).startJourney(t, "Login").advanceTo(t, promptTOTP)
	}
	rc.change = rc.way.prepare(t, rc)
}

// changeWhileLoggingIn changes the password, and logs in with the old one until that is refused.
func (rc *revocationCase) changeWhileLoggingIn(t *testing.T, onStored func()) {
	const kept = 3 // the last logins are the closest to the change
	racer := *rc.user
	var changed atomic.Bool
	var group sync.WaitGroup
	group.Go(func() {
		t.Run("racing logins", func(t *testing.T) {
			for {
				late := changed.Load()
				withSession := rc.cluster.newAgent(&racer)
				if !withSession.startJourney(t, "PasswordOnly").finish(t) {
					break
				}
				if late {
					t.Fatal("the old password is accepted after the change has returned")
				}
				rc.racingSessions = append(rc.racingSessions[max(len(rc.racingSessions)-kept+1, 0):], withSession)
				run := rc.cluster.newAgent(&racer).startJourney(t, "Login")
				if run.answerUntil(t, promptTOTP); run.step == nil {
					break
				}
				rc.racingLogins = append(rc.racingLogins[max(len(rc.racingLogins)-kept+1, 0):], run)
			}
			onStored()
		})
	})
	defer group.Wait()
	defer changed.Store(true)
	rc.change(t)
	rc.user.password, rc.user.newPassword = rc.user.newPassword, rand.Text()
}

func (rc *revocationCase) checkRevoked(t *testing.T, members ...int) {
	c := rc.cluster
	for _, at := range members {
		for _, agent := range append(rc.racingSessions, rc.remembered) {
			if agent.hasValidSession(t, at) {
				t.Errorf("member %d accepts a session that was created with the old password", at)
			}
		}
		if run := rc.remembered.reopenAt(at).startJourney(t, "RememberMe"); run.step == nil || classifyStep(t, run.step) != promptCredentials {
			t.Errorf("member %d does not ask the holder of an old remember-me cookie for the password: %v", at, run)
		}
		for _, run := range rc.waiting[at] {
			run.moveTo(at).requireRevoked(t)
		}
		if at < len(rc.racingLogins) {
			run := rc.racingLogins[at]
			run.agent.user = rc.user
			run.moveTo(at).requireRevoked(t)
		}
		c.newAgent(rc.user, at).openLink(t, rc.links[at]).requireRevoked(t)

		// This also shows that none of the above has stored its own new password.
		if !c.newAgent(rc.user, at).logIn(t, "Login", promptCredentials, promptTOTP).hasValidSession(t, at) {
			t.Errorf("member %d refuses a session that was created with the new password", at)
		}
		rc.bystander[at].moveTo(at).requireSuccess(t, promptTOTP)
	}
}
