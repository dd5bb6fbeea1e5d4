package login_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/factor/phonetest"
)

// fakePushService is a fake push service that records the arguments of the last call.
type fakePushService struct {
	lastCall string
	fail     error
}

func (p *fakePushService) HandleResponse(_ context.Context, r realm.Name, registers bool, id, token string) error {
	p.lastCall = fmt.Sprintln(r, registers, id, token)
	return p.fail
}

func (p *fakePushService) UpdateDeviceToken(_ context.Context, r realm.Name, user, mechanism, token string) error {
	p.lastCall = fmt.Sprintln(r, user, mechanism, token)
	return p.fail
}

func TestPush(t *testing.T) {
	const answer = `{"messageId":"m","jwt":"t"}`
	for _, tt := range []struct {
		action, body string
		fail         error
		status       int
		wantCall     string
	}{
		{"register", answer, nil, http.StatusOK, "/ true m t\n"},
		{"authenticate", answer, nil, http.StatusOK, "/ false m t\n"},
		{"refresh", `{"username":"u","mechanismUid":"1","jwt":"t"}`, nil, http.StatusOK, "/ u 1 t\n"},
		{"authenticate", answer, factor.ErrNoPendingPush, http.StatusBadRequest, "/ false m t\n"},
		{"authenticate", answer, factor.ErrWrongNumber, http.StatusBadRequest, "/ false m t\n"},
		{"authenticate", answer, unavailable.FromContextError(context.DeadlineExceeded), http.StatusServiceUnavailable, "/ false m t\n"},
		{"authenticate", `[`, nil, http.StatusBadRequest, ""},
		{"authenticate", `{"jwt":"` + strings.Repeat("t", 2*factor.MaxTokenBytes) + `"}`, nil, http.StatusRequestEntityTooLarge, ""},
	} {
		s := newFixture(t)
		s.push.fail = tt.fail
		out := s.do(s.request("/am/json/push/sns/message?_action="+tt.action, tt.body, func(r *http.Request) { r.Header.Set("Accept-API-Version", phonetest.APIVersion) }))

		if out.Code != tt.status || s.push.lastCall != tt.wantCall {
			t.Errorf("%s %.40s, %v: %d %s, the push service received %q", tt.action, tt.body, tt.fail, out.Code, out.Body, s.push.lastCall)
		}
	}
}
