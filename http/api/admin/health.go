package admin

import (
	"errors"
	"io"
	"net/http"

	"sojourn/http/api"
	"sojourn/internal/unavailable"
)

// Health reports the health of this member, where nil means healthy. Its methods do not block.
type Health interface {
	// Live is the liveness probe, which decides whether to restart the process. Ready is the
	// readiness probe, which decides whether to send it requests.
	Live() error
	Ready() error
}

// healthEndpoint serves /json/health/live and /json/health/ready. As in PingAM, responses have only
// a status, except that a readiness failure caused by an outage includes the reason.
func healthEndpoint(member Health) api.Endpoint {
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
		// The member is not ready. Send the reason to the client only if it is an outage
		// (*unavailable.Error), whose text is safe to publish. Other errors, such as store
		// failures, can contain file names.
		cause, outage := errors.AsType[*unavailable.Error](err)
		if member.Live() != nil || !outage {
			r.Write(http.StatusServiceUnavailable, nil)
			return nil
		}
		return api.Error{
			Status:     http.StatusServiceUnavailable,
			Message:    cause.Reason,
			RetryAfter: max(cause.RetryAfter, api.DefaultRetryAfter),
		}
	}
	return api.Endpoint{Name: "health", Versions: []string{"1.0"}, Scope: api.ThisMember, Operations: []api.Operation{
		{Method: "GET", Path: "live", Access: api.Anyone, Run: live},
		{Method: "GET", Path: "ready", Access: api.Anyone, Run: ready},
	}}
}

// IsAliveHandler serves PingAM's legacy liveness page, /isAlive.jsp.
func IsAliveHandler(member Health) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		status, body := http.StatusOK, "<h1>Server is ALIVE: </h1>\n"
		if member.Live() != nil {
			status, body = http.StatusServiceUnavailable, "<h1>Server is DOWN</h1>\n"
		}
		w.Header().Set("Content-Type", "text/html;charset=UTF-8")
		w.Header().Set("Cache-Control", "no-store")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}
