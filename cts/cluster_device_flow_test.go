package cts

import (
	"context"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/clientside"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

func newGrantKeys(t *testing.T) *grant.Keys {
	keys, err := grant.NewKeys(clientside.Secrets{Active: make([]byte, 32)})
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

func newDeviceStart() grant.DeviceStart {
	return grant.DeviceStart{Realm: "/alpha", Client: &realm.Client{ID: "tv"}, Settings: realm.DefaultProvider().DeviceFlow}
}

// While members are killed and partitioned, every member that responds knows an acknowledged user
// code and approval, and at most one of many concurrent polls gets tokens.
func TestDeviceFlowUnderFaults(t *testing.T) {
	testenv.SkipUnlessSlow(t, "explores random faults")
	keys := newGrantKeys(t)
	for seed := range testenv.ChooseSize[uint64](4, 1) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			underFaults(t, seed, func(t *testing.T, c *cluster, stop <-chan struct{}) func() {
				apps := &oauthLoad{cluster: c, T: t, keys: keys}
				var devices sync.WaitGroup
				var connected atomic.Int32
				for device := range uint64(3) {
					r := mathrand.New(mathrand.NewPCG(seed, device))
					devices.Go(func() {
						c.repeatOnRandomMember(r, stop, func(m *member, _ uint64) { connected.Add(apps.connectDevice(m, r)) })
					})
				}
				return func() {
					devices.Wait()
					if t.Logf("%d devices got tokens", connected.Load()); connected.Load() < 20 {
						t.Error("too few devices got tokens")
					}
				}
			})
		})
	}
}

// connectDevice starts a request at m, approves it at a random member, and polls every member twice
// at once. It returns how many polls got tokens.
func (l *oauthLoad) connectDevice(m *member, r *mathrand.Rand) int32 {
	ctx, cancel := context.WithTimeout(l.Context(), 5*time.Second)
	defer cancel()
	deviceCode, userCode, err := m.grants(l.keys).StartDeviceRequest(ctx, newDeviceStart())
	if m = l.member([]string{"a", "b", "c"}[r.IntN(3)]); err == nil && m != nil {
		err = approveDevice(ctx, m.grants(l.keys), userCode)
	}
	if err != nil {
		l.requireUnavailable(err)
	}
	if err != nil || m == nil {
		return 0
	}
	var polls sync.WaitGroup
	var redeemed atomic.Int32
	for _, name := range []string{"a", "b", "c", "a", "b", "c"} {
		if m := l.member(name); m != nil {
			polls.Go(func() {
				if err := pollDevice(ctx, m.grants(l.keys), deviceCode); err == nil {
					redeemed.Add(1)
				} else if !errors.Is(err, grant.ErrDeviceCodeUsed) {
					l.requireUnavailable(err)
				}
			})
		}
	}
	polls.Wait()
	if redeemed.Load() > 1 {
		l.Errorf("%d polls got tokens for one device code", redeemed.Load())
	}
	return redeemed.Load()
}

func approveDevice(ctx context.Context, s *grant.Service, userCode string) error {
	d, err := s.FindByUserCode(ctx, "/alpha", userCode)
	if err != nil {
		return err
	}
	g, err := s.NewGrant(ctx, grant.Grant{Realm: "/alpha", Client: "tv", Username: "ann"})
	if err != nil {
		return err
	}
	_, err = s.DecideDeviceRequest(ctx, d, grant.DeviceDecision{Approval: s.Seal(grant.Token{Grant: g, Kind: grant.DeviceApproval}, time.Hour), Session: session.ID{1}})
	return err
}

func pollDevice(ctx context.Context, s *grant.Service, deviceCode string) error {
	code, err := s.Open(ctx, grant.DeviceCode, deviceCode)
	if err != nil {
		return err
	}
	d, err := s.FindByDeviceCode(ctx, code)
	if err != nil {
		return err
	}
	approval, err := s.Open(ctx, grant.DeviceApproval, d.Decision.Approval)
	if err != nil {
		return err
	}
	return s.RedeemDeviceApproval(ctx, approval, time.Hour)
}
