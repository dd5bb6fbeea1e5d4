package load

import "math/rand/v2"

// sessionPool holds the sessions that the workers share: active sessions, and recently logged-out
// sessions, which must no longer validate. Load.mu guards it.
type sessionPool struct {
	all       []session // every acknowledged session, for the final reads
	active    []session
	loggedOut []session // ring buffer of the most recently logged-out sessions
	next      int       // index in loggedOut to write next
}

// maxLoggedOut is the number of logged-out sessions that readers keep validating.
const maxLoggedOut = 64

func (p *sessionPool) add(s session) {
	p.all = append(p.all, s)
	p.active = append(p.active, s)
}

// takeForLogout removes a random session from the active sessions and returns it. It returns false
// if there is none.
func (p *sessionPool) takeForLogout(random *rand.Rand) (session, bool) {
	if len(p.active) == 0 {
		return session{}, false
	}
	i := random.IntN(len(p.active))
	s := p.active[i]
	last := len(p.active) - 1
	p.active[i] = p.active[last]
	p.active = p.active[:last]
	return s, true
}

// markLoggedOut adds s to the recently logged-out sessions, replacing the oldest if the buffer is
// full.
func (p *sessionPool) markLoggedOut(s session) {
	if len(p.loggedOut) < maxLoggedOut {
		p.loggedOut = append(p.loggedOut, s)
	} else {
		p.loggedOut[p.next] = s
	}
	p.next = (p.next + 1) % maxLoggedOut
}

// pickForReader returns a random session to validate, or false if there is none. One pick in five
// is a logged-out session.
func (p *sessionPool) pickForReader(random *rand.Rand) (session, bool) {
	candidates := p.active
	if len(p.loggedOut) > 0 && (len(candidates) == 0 || random.IntN(5) == 0) {
		candidates = p.loggedOut
	}
	if len(candidates) == 0 {
		return session{}, false
	}
	return candidates[random.IntN(len(candidates))], true
}

// recentLogouts is the number of most recently logged-out sessions that a watcher chooses from.
const recentLogouts = 8

// pickForWatcher returns a session for a watcher, a test client that looks for stale reads on one
// member, or false if there is none. It prefers sessions that were just logged out, because a stale
// read is most likely then.
func (p *sessionPool) pickForWatcher(random *rand.Rand) (session, bool) {
	if len(p.loggedOut) == 0 || random.IntN(4) == 0 {
		return p.pickForReader(random)
	}
	back := 1 + random.IntN(min(recentLogouts, len(p.loggedOut)))
	return p.loggedOut[(p.next-back+len(p.loggedOut))%len(p.loggedOut)], true
}

// acceptedSteps is a ring buffer of recently accepted login steps, which watchers send again. It
// excludes steps that completed a login.
type acceptedSteps struct {
	latest [maxAcceptedSteps]stepRequest
	count  int
}

// maxAcceptedSteps is the capacity of acceptedSteps. Under load, its oldest entry is a few tenths
// of a second old.
const maxAcceptedSteps = 32

func (a *acceptedSteps) add(req stepRequest) {
	a.latest[a.count%maxAcceptedSteps] = req
	a.count++
}

// pickForWatcher returns a random, recently accepted login step for a test client (watcher) to send
// again, or false if there is none.
func (a *acceptedSteps) pickForWatcher(random *rand.Rand) (stepRequest, bool) {
	if a.count == 0 {
		return stepRequest{}, false
	}
	return a.latest[random.IntN(min(a.count, maxAcceptedSteps))], true
}
