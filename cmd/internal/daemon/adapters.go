package daemon

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/journey"
	"sojourn/cmd/internal/secret"
	"sojourn/cts"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
	"sojourn/internal/unavailable"
)

// toAPIError converts the store's errors for exceeded limits and invalid backups to
// *api.InvalidError. It returns other errors unchanged.
func toAPIError(err error) error {
	if errors.Is(err, cts.ErrLimit) || errors.Is(err, cts.ErrBackup) {
		return &api.InvalidError{Err: err}
	}
	return err
}

// sessionStore adapts the replicated store for package sessions. It converts store errors to API
// errors.
type sessionStore struct{ *cts.Store }

func (s sessionStore) SetProperties(ctx context.Context, id session.ID, changes map[string]string) (session.Session, error) {
	updated, err := s.Sessions.SetProperties(ctx, id, changes)
	return updated, toAPIError(err)
}

// realmsWithFallback looks up realm settings, and returns default settings for a deleted realm so
// that its remaining sessions can still be ended.
type realmsWithFallback struct{ *catalog.Catalog }

// SettingsIncludingInactive returns the settings of a realm, even if the realm is deactivated. If
// the realm does not exist, it returns the default settings.
func (r realmsWithFallback) SettingsIncludingInactive(ctx context.Context, name realm.Name) (*realm.Settings, error) {
	settings, err := r.Catalog.SettingsIncludingInactive(ctx, name)
	if errors.Is(err, journey.ErrNoRealm) {
		defaults := realm.DefaultSettings()
		return &defaults, nil
	}
	return settings, err
}

// storeHealth is the part of the replicated store that reports readiness, free disk space and fatal
// errors.
type storeHealth interface {
	Ready() error
	CheckDiskSpace() error
	Failed() <-chan struct{}
	Failure() error
}

// healthChecker implements the liveness and readiness checks. A member is live unless its store has
// failed, and ready while it can serve logins and is not shutting down.
type healthChecker struct {
	store    storeHealth
	draining *atomic.Bool
}

func (h healthChecker) Live() error { return h.store.Failure() }

// Ready returns nil if the member can serve all requests: it is not shutting down, its store is
// ready, and it has enough disk space.
func (h healthChecker) Ready() error {
	if err := h.ReadyForReads(); err != nil {
		return err
	}
	return h.store.CheckDiskSpace()
}

// ReadyForReads returns nil if the member can serve requests that store nothing. Unlike Ready, it
// ignores low disk space.
func (h healthChecker) ReadyForReads() error {
	if h.draining.Load() {
		return &unavailable.Error{Reason: "this member is shutting down", RetryAfter: time.Second}
	}
	return h.store.Ready()
}

func readKeyFile(file string) ([]byte, error) {
	data, err := textfile.ReadArmoredFile(file)
	if err != nil {
		return nil, fmt.Errorf("read key file: %w", err)
	}
	key, err := secret.ParseKey(data)
	if err != nil {
		return nil, fmt.Errorf("key file %s: %w", file, err)
	}
	return key, nil
}
