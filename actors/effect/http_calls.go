package effect

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/internal/realm"
)

// callServer asks another server for a node, as scripts do and within their bounds. A call that
// is made once is kept as theirs are.
func (s *Scripts) callServer(ctx context.Context, once Once, r realm.Name, c node.CallServer) (node.CallResult, error) {
	if s == nil {
		return node.CallResult{Fault: "outgoing HTTP requests are not available"}, nil
	}
	got, fault, err := kept(ctx, s, once, r, c.Request, c.Once, func(again bool) node.CallResult {
		if again && !harmless(c.Request.Method) {
			return node.CallResult{Fault: errLost.Error()}
		}
		// Also when nobody waits for it any more: who asks again must find what came of it.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.Time)
		defer cancel()
		answer, err := s.config.Call(ctx, c.Request)
		if refused, ok := errors.AsType[*script.Error](err); ok {
			return node.CallResult{Fault: refused.Text}
		}
		if err != nil {
			return node.CallResult{Fault: err.Error()}
		}
		return node.CallResult{Answer: answer}
	})
	if fault != "" {
		got = node.CallResult{Fault: fault}
	}
	if err == nil && got.Fault != "" {
		s.config.Log.Warn("HTTP request from a node failed", "realm", r, "err", got.Fault)
	}
	return got, err
}

// kept makes a call of a node. With keeps a step that is run again finds what that has brought, and ask is told
// when nobody knows. fault says why it cannot be kept.
func kept[T any](ctx context.Context, s *Scripts, once Once, r realm.Name, about any, keeps bool, ask func(again bool) T) (got T, fault string, err error) {
	v := &visit{scripts: s, ctx: ctx, once: once, realm: r, program: &script.Program{Name: "of a node"}}
	for {
		got, err = do(v, "call", about, keeps, func(again bool) (T, error) { return ask(again), nil })
		if errors.Is(err, errAgain) {
			v.next = 0
			continue
		}
		if own, is := errors.AsType[*script.Error](err); is {
			return got, own.Text, nil
		}
		return got, "", err
	}
}

// harmless reports whether a request changes nothing at its server, so that it may be made again.
func harmless(method string) bool {
	return slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodOptions}, method)
}
