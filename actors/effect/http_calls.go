package effect

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// sendNodeRequest sends a node's outbound HTTP request with the same client and limits as requests
// from scripts. If the node asks for it, the response is recorded in the store, so that a retried
// step does not repeat the request.
func (s *Scripts) sendNodeRequest(ctx context.Context, inv Invocation, r realm.Name, c node.SendHTTPRequest) (node.HTTPResult, error) {
	if s == nil {
		return node.HTTPResult{ErrorMessage: "outgoing HTTP requests are not available"}, nil
	}
	result, failure, err := callWithRecord(ctx, s, inv, r, c.Request, c.RecordResponse, func(interrupted bool) node.HTTPResult {
		if interrupted && !isSafeMethod(c.Request.Method) {
			return node.HTTPResult{ErrorMessage: errResponseLost.Error()}
		}
		// Let the outbound HTTP request finish even if the login step is canceled. Its response can
		// then be recorded, and a retry of the step need not send it again.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.Timeout)
		defer cancel()
		resp, err := s.config.SendRequest(ctx, c.Request)
		if scriptErr, ok := errors.AsType[*script.Error](err); ok {
			return node.HTTPResult{ErrorMessage: scriptErr.Text}
		}
		if err != nil {
			return node.HTTPResult{ErrorMessage: err.Error()}
		}
		return node.HTTPResult{Response: resp}
	})
	if failure != "" {
		result = node.HTTPResult{ErrorMessage: failure}
	}
	if err == nil && result.ErrorMessage != "" {
		s.config.Log.Warn("HTTP request from a node failed", "realm", r, "err", result.ErrorMessage)
	}
	status := result.Response.Status
	isBroken := status >= http.StatusInternalServerError || c.OutageText != "" && strings.Contains(result.Response.Body, c.OutageText)
	if err == nil && c.Essential && (result.ErrorMessage != "" || status == http.StatusTooManyRequests || isBroken) {
		if result.ErrorMessage == "" {
			s.config.Log.Warn("HTTP request from a node failed", "realm", r, "request", c.String(), "status", status)
		}
		return node.HTTPResult{}, &unavailable.Error{Reason: "an external service that the journey needs is unavailable", RetryAfter: time.Second}
	}
	return result, err
}

// callWithRecord makes a node's external call by running the function perform. If durable is set,
// the result is stored, and a retried step gets that result without another call. perform receives
// true if an earlier attempt started the call but stored no result. failure describes why the call
// could not be stored or replayed, and is otherwise empty.
func callWithRecord[T any](ctx context.Context, s *Scripts, inv Invocation, r realm.Name, arguments any, durable bool, perform func(interrupted bool) T) (result T, failure string, err error) {
	h := &scriptHost{scripts: s, ctx: ctx, invocation: inv, realm: r, program: &script.Program{Name: "of a node"}}
	for {
		result, err = callOrReplay(h, "call", arguments, durable, func(interrupted bool) (T, error) { return perform(interrupted), nil })
		if errors.Is(err, errReplayStored) {
			h.nextCall = 0
			continue
		}
		if scriptErr, ok := errors.AsType[*script.Error](err); ok {
			return result, scriptErr.Text, nil
		}
		return result, "", err
	}
}

// isSafeMethod reports whether an HTTP method has no side effects, so that a request can be
// repeated.
func isSafeMethod(method string) bool {
	return slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodOptions}, method)
}
