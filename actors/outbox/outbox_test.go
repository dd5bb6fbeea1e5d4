package outbox

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cts/job"
	"sojourn/cts/job/jobtest"
	"sojourn/cts/token"
	"sojourn/internal/mail"
	"sojourn/internal/unavailable"
)

// fixture is an Outbox on the leader, and its Transport. Use it inside a synctest bubble.
type fixture struct {
	*Outbox
	t     *testing.T
	store jobtest.Store
	queue *jobtest.Member

	mu       sync.Mutex
	err      error
	attempts []mail.Message
	results  []string
	log      strings.Builder
}

func (f *fixture) addResult(r Result) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.results = append(f.results, fmt.Sprintf("%s|%s|%s|%t", r.Job.Subject, r.To, r.Failure, r.WillRetry))
}

type transport struct{ *fixture }

func (transport) Route(mail.Message) (string, error) { return "smtp.example.com:587", nil }

func (t transport) Deliver(_ context.Context, m mail.Message) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.attempts = append(t.attempts, m)
	return t.err
}

func newFixture(t *testing.T, members int, deliveryErr error, edits ...func(*job.Config)) *fixture {
	f := &fixture{t: t, err: deliveryErr}
	log := slog.New(slog.NewTextHandler(&f.log, nil))
	f.queue = f.store.Start(t, Handlers(func(ctx context.Context, j job.Job) error { return f.Run(ctx, j) }, f.addResult, 0, log), edits...)
	f.Outbox = New(Config{
		Jobs: f.queue.Queue, Transport: transport{f}, MemberCount: func() int { return members }, Now: time.Now, Log: log, OnResult: f.addResult,
		Compose: func(_ context.Context, j job.Job) (mail.Message, error) { return mail.Message{To: j.Subject}, nil },
	})
	t.Cleanup(f.Close)
	f.queue.SetLeader(true)
	return f
}

func (f *fixture) send(m mail.Message) {
	f.t.Helper()
	if err := f.Send(m); err != nil {
		f.t.Fatal(err)
	}
	synctest.Wait()
}

func TestMessageSurvivesElectionAndIsSentOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, 1, nil)
		start := time.Now()
		f.store.FailPut = func(token.Put) bool { return time.Since(start) < 5*time.Second }
		m := mail.Message{ID: "a", To: "ann@example.org", Body: "123456", Logo: &mail.Image{Data: []byte{0xff}}, Server: mail.Server{Password: "s3cret"}}
		f.send(m)
		f.send(m)
		f.send(mail.Message{ID: "no recipient"})
		if time.Since(start) > 0 {
			t.Error("Send waited for the store, so its timing reveals whether there is a recipient")
		}
		time.Sleep(time.Minute)
		if f.Metrics() != (Metrics{Sent: 1}) || !reflect.DeepEqual(f.attempts, []mail.Message{m}) {
			t.Errorf("metrics %+v, or the message has changed", f.Metrics())
		}
		m.Body = "654321"
		if f.send(m); len(f.attempts) != 2 {
			t.Error("a repeated step's new code was dropped as a duplicate")
		}
	})
}

func TestJobIDCannotBeComputedFromTheMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ids := map[token.ID]bool{}
		for _, key := range []string{"one cluster's key", "another cluster's"} {
			f := newFixture(t, 1, nil, func(c *job.Config) { c.Keys = [][]byte{[]byte(key[:16])} })
			f.send(mail.Message{To: "ann@example.org", Body: "123456", Lifetime: time.Minute})
			stored, err := f.store.ListTokens(t.Context(), token.Job, nil, 2)
			if err != nil || len(stored) != 1 {
				t.Fatalf("%d jobs are stored, want 1: %v", len(stored), err)
			}
			ids[stored[0].ID] = true
		}
		if len(ids) != 2 {
			t.Error("the ID does not depend on the key, so whoever lists the jobs can find the code")
		}
	})
}

func TestRetriesDependOnFailureAndLifetime(t *testing.T) {
	for name, c := range map[string]struct {
		err      error
		lifetime time.Duration
		attempts int
		log      string
	}{
		"permanent": {err: &mail.PermanentError{Reason: "no such mailbox"}, attempts: 1, log: `level=ERROR msg="cannot send email: giving up"`},
		"code":      {err: errors.New("down"), lifetime: time.Minute, attempts: 7, log: `level=WARN msg="cannot send email: will retry"`},
		"email":     {err: &mail.SetupError{Reason: "wrong password"}, attempts: 20, log: `level=ERROR msg="cannot send email: will retry"`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFixture(t, 1, c.err)
				f.send(mail.Message{To: "ann@example.org", Lifetime: c.lifetime})
				time.Sleep(2 * time.Hour)
				synctest.Wait()
				if log := f.log.String(); len(f.attempts) != c.attempts || f.Metrics() != (Metrics{Failed: 1}) || !strings.Contains(log, c.log) || strings.Contains(log, "ann@") {
					t.Errorf("%d attempts, metrics %+v, log: %s", len(f.attempts), f.Metrics(), log)
				}
			})
		})
	}
}

func TestFailuresAreLoggedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, 1, &mail.PermanentError{Reason: "no such mailbox"})
		for i := range 50 {
			f.send(mail.Message{To: fmt.Sprintf("user%d@example.org", i)})
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if lines := strings.Count(f.log.String(), "cannot send email"); lines != 1 || f.Metrics().Failed != 50 {
			t.Errorf("%d log lines for %d failures, want 1 for 50", lines, f.Metrics().Failed)
		}
	})
}

func TestTextMessagesAreLimitedPerNumber(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, 1, nil)
		for i := range 60 {
			f.send(mail.Message{ID: strconv.Itoa(i), To: "+1555010" + strconv.Itoa(i%2), Webhook: "sms"})
		}
		if time.Sleep(time.Minute); f.Metrics().Sent != 2*18 {
			t.Errorf("%d messages were sent, want 18 to each of two numbers", f.Metrics().Sent)
		}
	})
}

// The hourly limit applies to all spellings of an address, and journeys cannot use up that of invitations.
func TestPerRecipientRateLimit(t *testing.T) {
	for members, want := range map[int]int64{1: 18, 3: 6, 9: 5} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(t, members, nil)
			for hour := range int64(2) {
				for i := range 30 {
					f.send(mail.Message{ID: fmt.Sprint(hour, i), To: fmt.Sprintf("Ann+%d@example.org", i)})
					if err := f.queue.Enqueue(t.Context(), job.Job{Kind: Invitation, Subject: "ann@example.org"}); err != nil {
						t.Fatal(err)
					}
				}
				time.Sleep(time.Hour)
				if got := f.Metrics(); got != (Metrics{Sent: (hour + 1) * (want + 18), Failed: (hour + 1) * 12}) {
					t.Errorf("%d members, hour %d: %+v", members, hour, got)
				}
			}
		})
	}
}

func TestOneVisitorLeavesMessagesForTheOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, 1, nil)
		for _, step := range []struct {
			client, account string
			total           int64
		}{{"stranger", "", 12}, {"owner", "", 18}, {"stranger", "ann", 36}} {
			for i := range 30 {
				f.send(mail.Message{ID: fmt.Sprint(step, i), To: "ann@example.org", Client: step.client, Account: step.account})
			}
			time.Sleep(time.Minute)
			if got := f.Metrics().Sent; got != step.total {
				t.Errorf("%+v: %d messages were sent", step, got)
			}
		}
	})
}

// The result of Send must not reveal whether an account has an email address.
func TestFullQueueRejectsEveryMessageOfItsKind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, 1, nil)
		f.queue.SetLeader(false)
		for i := range maxPendingOfJourneys {
			f.send(mail.Message{To: fmt.Sprintf("user%d@example.org", i)})
		}
		for _, to := range []string{"bob@example.org", "user0@example.org", ""} {
			if _, isFull := errors.AsType[*unavailable.Error](f.Send(mail.Message{To: to})); !isFull {
				t.Errorf("a full queue accepted a message to %q", to)
			}
		}
		f.send(mail.Message{To: "bob@example.org", Lifetime: time.Minute})
	})
}

func TestAnonymousLinksLeaveRoomForTheCodeOfASecondStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, 1, nil)
		f.queue.SetLeader(false)
		for i := range maxPendingOfJourneys {
			f.send(mail.Message{To: fmt.Sprintf("user%d@example.org", i), Lifetime: time.Hour})
		}
		f.send(mail.Message{To: "bob@example.org", Account: "bob", Lifetime: time.Minute})
	})
}

func TestResultOfEachMessageIsReported(t *testing.T) {
	for name, tc := range map[string]struct {
		err  error
		want []string
	}{
		"sent":     {want: []string{"bob|bob@example.org||false"}},
		"rejected": {err: &mail.PermanentError{Reason: "550 no mailbox"}, want: []string{"bob||550 no mailbox|false"}},
		"expired":  {err: errors.New("no route"), want: []string{"bob||no route|true", "bob||expired after this failure: no route|false"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(t, 1, tc.err)
			f.send(mail.Message{To: "bob@example.org", User: "bob", Lifetime: time.Minute})
			time.Sleep(2 * time.Minute)
			f.mu.Lock()
			defer f.mu.Unlock()
			if !slices.Equal(f.results, tc.want) {
				t.Errorf("%s: got %q, want %q", name, f.results, tc.want)
			}
		})
	}
}
