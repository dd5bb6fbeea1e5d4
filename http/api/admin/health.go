package admin

import (
	"errors"
	"io"
	"net/http"

	"sojourn/http/api"
	"sojourn/internal/unavailable"
)

// Health says how this member is: nil is well, an error why not. Both answer
// at once.
type Health interface {
	// Live is for whoever restarts the process, Ready for whoever sends it
	// requests.
	Live() error
	Ready() error
}

// health is /json/health/… (am-contract section 4.2): a status and no body,
// but a member that is not ready says why.
func health(member Health) api.Endpoint {
	live := func(r *api.Request) error {
		status := http.StatusOK
		if member.Live() != nil {
			status = http.StatusServiceUnavailable
		}
		r.Write(status, nil)
		return nil
	}
	ready := func(r *api.Request) error {
		err := member.Ready()
		if err == nil {
			r.Write(http.StatusOK, nil)
			return nil
		}
		// What an outage's reason says is for everybody. Why a store has
		// failed names its files: that is for the log.
		cause, outage := errors.AsType[*unavailable.Error](err)
		if member.Live() != nil || !outage {
			r.Write(http.StatusServiceUnavailable, nil)
			return nil
		}
		return api.Error{
			Status:     http.StatusServiceUnavailable,
			Message:    cause.Reason,
			RetryAfter: max(cause.RetryAfter, api.RetryAfter),
		}
	}
	return api.Endpoint{Name: "health", Versions: []string{"1.0"}, Scope: api.ThisMember, Operations: []api.Operation{
		{Method: "GET", Path: "live", Access: api.Anyone, Run: live},
		{Method: "GET", Path: "ready", Access: api.Anyone, Run: ready},
	}}
}

// IsAlive is AM's old health page, /isAlive.jsp below the context path.
func IsAlive(member Health) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		status, says := http.StatusOK, "<h1>Server is ALIVE: </h1>\n"
		if member.Live() != nil {
			status, says = http.StatusServiceUnavailable, "<h1>Server is DOWN</h1>\n"
		}
		w.Header().Set("Content-Type", "text/html;charset=UTF-8")
		w.Header().Set("Cache-Control", "no-store")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, says)
	}
}
