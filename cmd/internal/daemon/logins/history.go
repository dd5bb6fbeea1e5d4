package logins

import (
	"cmp"
	"errors"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"sojourn/actors"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/http/clientstatus"
	"sojourn/http/logbook"
	"sojourn/internal/unavailable"
)

// Config specifies where a History stores logins and how many it retains.
type Config struct {
	// Clients, if not nil, is restored from Dir and saved there.
	Clients *clientstatus.Recorder
	// Member is this member's name, which is reported with each login step.
	Member string
	// Dir is the directory for the history files, and is created if it does not exist. Key is the
	// AES key that encrypts the files, or nil for no encryption.
	Dir string
	Key []byte
	// MaxLogins is the number of logins to retain of each kind: succeeded, failed, and incomplete
	// (never finished or never started). Retention is their maximum age.
	MaxLogins int
	Retention time.Duration
	// IsDiskLow reports whether the disk is nearly full. While it is, the history stops writing and
	// deletes its oldest files.
	IsDiskLow func() bool
	// CheckClock, if set, returns an error while this member's clock may be wrong. Nothing in the
	// login history expires in the meantime, because ages are uncertain.
	CheckClock func() error
	Now        func() time.Time
	Log        *slog.Logger

	wrapWriter func(io.Writer) io.Writer // lets tests simulate a full disk
}

// History records the login steps that this member has recently executed. Successful logins are
// archived separately, so that they never evict the failed logins that operators search for.
//
// A login in progress is held in memory, and also written to a journal file in case the member
// crashes. A finished login moves to an archive.
type History struct {
	// Traffic counts logins by journey and outcome. The history stores and expires its counts.
	Traffic *TrafficCounter

	config     Config
	dir        historyDir
	querySlots chan struct{} // semaphore that limits concurrent queries

	mu          sync.Mutex
	active      map[string]*activeLogin
	activeSteps int // total number of steps of the logins in active
	// Past logins are stored in three archives (sets of history files), each with its own size
	// limits. Incomplete logins are kept apart, because any client can create them without limit,
	// and they must not displace succeeded and failed logins.
	succeeded, failed, incomplete archive
	tally                         logbook.Tally
	journeyCounts                 logbook.Counts // finished logins per journey since the process started
	lost                          int            // logins evicted from memory before they were written to a file

	dirty []*activeLogin // active logins that changed since the last journal write

	wake    chan struct{} // signals the writer goroutine that there is new data
	stop    chan struct{}
	stopped sync.WaitGroup

	// writeMu serializes writes to the history's files, and guards the fields below. Among them,
	// journal is the file that saves the logins in progress across restarts, and journalBaseSize is
	// its size before any updates were appended. staleJournals names older journal files, to delete
	// once the new one is complete.
	writeMu                           sync.Mutex
	journal                           *fileWriter
	staleJournals                     []string
	lastFileNumber                    int
	journalBaseSize                   int64
	lastExpiryScan, lastDiskEviction  time.Time
	writeFailing, trafficWriteFailing bool
}

const (
	// maxActiveLogins limits how many logins in progress the history tracks in memory. Beyond the
	// limit, a login is archived before it has finished. If it then continues, queries merge the
	// archived part with the later steps.
	maxActiveLogins = 10_000
	// stepsPerLogin is the average number of steps that the history allows per login in memory:
	// wherever it holds at most n logins, it also holds at most n*stepsPerLogin steps. This bounds
	// memory use even if a client submits many steps.
	stepsPerLogin = 4
	// maxNodesPerStep limits how many of the journey nodes that ran in one login step are recorded
	// in the history. Later nodes are omitted.
	maxNodesPerStep = 100
	// maxJourneys limits the journeys that are counted separately, and thus the cardinality of the
	// per-journey metrics.
	maxJourneys = 200
)

// RecordStep adds a login step that this member has executed to the history.
func (h *History) RecordStep(r actors.Report) {
	visits := r.Visits[:min(len(r.Visits), maxNodesPerStep)]
	s := logbook.Step{At: r.At, Member: h.config.Member, Outcome: logbook.Waits, Reason: cloneTruncated(r.FailureText, maxReasonBytes), Nodes: make([]logbook.Node, len(visits))}
	device := setRequestInfo(&s, r.Request)
	for i := range visits {
		v := &visits[i]
		s.Nodes[i] = logbook.Node{
			At: r.Started.Add(v.After), Tree: v.Tree, ID: string(v.Node), Type: v.Type, Name: v.Name, Outcome: string(v.Outcome), Reason: cloneTruncated(v.Found, maxReasonBytes),
		}
	}
	switch {
	case r.Done != nil && r.Done.Success:
		s.Outcome = logbook.Succeeded
	case r.Done != nil:
		s.Outcome = logbook.Failed
	case r.Suspended:
		s.Outcome = logbook.Suspended
	}
	l := logbook.Login{
		ID: r.Journey.String(), Realm: string(r.Realm), Tree: r.Tree, User: cloneTruncated(r.User, maxNameBytes), Device: device, Began: r.Started, Expires: r.Expires,
		Version: r.Attribution.VersionNumber, Application: cloneTruncated(r.Attribution.Application, maxApplicationBytes),
	}
	if r.Rejected != "" {
		h.recordFailedAttempt(l, s, r.Rejected)
	}
	h.countIncident(l, s, &r)
	h.addStep(l, s)
}

// countIncident counts against the health of the login's journey, if the step s has ended it with a server error or
// without a wrong answer.
func (h *History) countIncident(l logbook.Login, s logbook.Step, r *actors.Report) {
	if s.Outcome != logbook.Failed {
		return
	}
	l.Settle(s)
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case r.FailureReason == node.InternalError:
		h.tally.CountServerError(l.Realm, l.Tree, logbook.NewIncident(&l))
	case r.Done.Because == node.Denied && !slices.ContainsFunc(r.Visits, func(v journey.Visit) bool { return v.Because != "" }):
		h.tally.CountDenial(&l, r.IsVerified)
	}
}

// countOutage counts against the health of a whole realm.
func (h *History) countOutage(realmPath, reason string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.config.Now()
	h.tally.CountServerError(realmPath, "", logbook.Incident{At: now, Began: now, Reason: cloneTruncated(reason, maxReasonBytes)})
}

// setRequestInfo copies the request's transaction ID and client IP into the step, and returns a
// device description derived from the User-Agent header.
func setRequestInfo(s *logbook.Step, r *node.Request) (device string) {
	s.Request, s.Client = strings.Clone(r.TransactionID()), strings.Clone(r.ClientIP)
	if agents := r.Headers["User-Agent"]; len(agents) > 0 {
		device = session.DescribeDevice(agents[0])
	}
	return device
}

// Length limits of recorded strings. Users can paste anything into the username field, and a script
// can throw a message of any length.
const (
	maxNameBytes   = 128
	maxReasonBytes = 512
)

// cloneTruncated returns a copy of s, truncated to at most maxBytes. The copy lets the request
// buffer that s points into be garbage collected.
func cloneTruncated(s string, maxBytes int) string {
	if len(s) > maxBytes {
		s = strings.ToValidUTF8(s[:maxBytes], "")
	}
	return strings.Clone(s)
}

// addStep appends a step to a login and wakes the goroutine that writes the history to disk. If the
// login has ended or has no expiry time, it moves to an archive (the history's long-term storage).
// Otherwise it stays in memory as a login in progress.
func (h *History) addStep(l logbook.Login, s logbook.Step) {
	h.mu.Lock()
	defer h.mu.Unlock()
	e := h.active[l.ID]
	if e == nil {
		e = &activeLogin{Login: l}
	}
	e.User, e.Tree, e.Device, e.Expires = cmp.Or(l.User, e.User), cmp.Or(l.Tree, e.Tree), cmp.Or(l.Device, e.Device), laterOf(l.Expires, e.Expires)
	e.Version, e.Application = cmp.Or(l.Version, e.Version), cmp.Or(l.Application, e.Application)
	e.Settle(s)
	switch {
	case e.Outcome.Ended():
		h.tally.Ended(&e.Login)
		if n, counts := e.Kind(logbook.ByJourney); counts {
			h.journeyCounts.Add(n)
		}
		h.moveToArchive(e, s)
	case e.Expires.IsZero():
		h.moveToArchive(e, s)
	default:
		h.activeSteps -= len(e.steps)
		e.appendStep(s)
		h.activeSteps += len(e.steps)
		h.active[l.ID] = e
		if !e.dirty {
			e.dirty, h.dirty = true, append(h.dirty, e)
		}
		for _, other := range h.active { // archive arbitrary logins until memory use is within the limits
			if len(h.active) <= h.activeLimit() && h.activeSteps <= stepsPerLogin*h.activeLimit() {
				break
			}
			h.moveToArchive(other)
		}
	}
	h.wakeWriter()
}

// enqueue adds a finished record to an archive.
func (h *History) enqueue(a *archive, l *logbook.Login) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lost += a.enqueue(l)
	h.wakeWriter()
}

func (h *History) wakeWriter() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

func (h *History) activeLimit() int { return min(h.config.MaxLogins, maxActiveLogins) }

func laterOf(x, y time.Time) time.Time {
	if x.After(y) {
		return x
	}
	return y
}

// moveToArchive appends finalSteps to a login and moves it from the logins in progress to the
// archive for its outcome. The caller must hold h.mu.
func (h *History) moveToArchive(e *activeLogin, finalSteps ...logbook.Step) {
	delete(h.active, e.ID)
	h.activeSteps -= len(e.steps)
	dst := &h.failed
	switch {
	case e.Outcome == logbook.Succeeded:
		dst = &h.succeeded
	case e.Outcome != logbook.Failed:
		dst = &h.incomplete
	}
	l := e.toLogin(h.config.Member)
	l.Steps = append(l.Steps, finalSteps...)
	h.lost += dst.enqueue(l)
}

func (h *History) archives() []*archive { return []*archive{&h.failed, &h.succeeded, &h.incomplete} }

// Figures returns this member's login statistics for the last hour, for the given realm and its
// subrealms.
func (h *History) Figures(realmPath string) logbook.Figures {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.config.Now()
	f := h.tally.Figures(now, realmPath)
	for _, e := range h.active {
		if l := e.At(now); l.Outcome == logbook.Waits && (logbook.Query{Within: realmPath}).Matches(&l) {
			f.Waiting++
		}
	}
	return f
}

// JourneyCounts returns the number of finished logins per journey since this member started, sorted
// by most failures. Journeys after the first maxJourneys are combined as logbook.Other.
func (h *History) JourneyCounts() []logbook.Count {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.journeyCounts.List(maxJourneys + 1)
}

// RecordRefusal records a login request that failed with err before it could execute a step.
func (h *History) RecordRefusal(l logbook.Login, r *node.Request, err error) {
	s := logbook.Step{At: h.config.Now(), Member: h.config.Member, Outcome: logbook.Refused, Reason: cloneTruncated(describeError(err), maxReasonBytes), Nodes: []logbook.Node{}}
	l.Device = setRequestInfo(&s, r)
	if l.ID == "" {
		l.ID = s.Request
	}
	if l.Began.IsZero() {
		l.Began = s.At
	}
	if _, isOutage := errors.AsType[*unavailable.Error](err); isOutage {
		h.countOutage(l.Realm, s.Reason)
	}
	h.addStep(l, s)
}

func formatJourneyID(id journey.ID) string {
	if id == (journey.ID{}) {
		return ""
	}
	return id.String()
}
