package grant

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"sojourn/cts/token"
)

// Anyone can start a device authorization request for a public client. To bound these requests,
// each pending one has a slot: an empty record whose ID is a hash of the client (6 bytes), a hash of
// the caller's network (4 bytes) and a random part (6 bytes). A prefix scan counts the slots.
const (
	slotClientLen  = 6
	slotNetworkLen = 4
)

// Limits on the pending device authorization requests of one client, in the whole cluster.
const (
	maxPendingPerClient  = 2000
	maxPendingPerNetwork = 100
	// maxPendingPerNetworkUnderLoad limits the pending requests from one network once a client has
	// reached half of its total limit. Callers therefore need more than 500 networks to lock out all
	// others.
	maxPendingPerNetworkUnderLoad = 2
)

// maxConcurrentDeviceStarts limits how many requests a member starts at once. Concurrent requests do
// not count each other, so each member can exceed a limit by this number.
const maxConcurrentDeviceStarts = 16

// ErrTooManyDeviceRequests means that a limit on pending device authorization requests is reached.
var ErrTooManyDeviceRequests = errors.New("too many pending device authorization requests")

// reserveDeviceSlot counts the new device request d against the limits on pending requests, by storing
// a record (slot) for it. It returns the slot's ID. It returns ErrTooManyDeviceRequests, without a
// write, if a limit is reached.
func (s *Service) reserveDeviceSlot(ctx context.Context, start DeviceStart, d DeviceRequest) (token.ID, error) {
	client, network := sha256.Sum256(fmt.Appendf(nil, "%q %q", start.Realm, start.Client.ID)), sha256.Sum256([]byte(start.Network))
	slot := token.ID(slices.Concat(client[:slotClientLen], network[:slotNetworkLen], d.ID[:]))
	taken, err := s.config.Store.ListTokens(ctx, token.DeviceSlot, slot[:slotClientLen], maxPendingPerClient)
	if err != nil {
		return slot, err
	}
	inNetwork := 0
	for _, t := range taken {
		if start.Network != "" && bytes.HasPrefix(t.ID[slotClientLen:], network[:slotNetworkLen]) {
			inNetwork++
		}
	}
	if !hasFreeSlot(len(taken), inNetwork) {
		return slot, ErrTooManyDeviceRequests
	}
	_, _, err = s.config.Store.PutToken(ctx, token.Put{Kind: token.DeviceSlot, ID: slot, Expires: d.expires})
	return slot, err
}

// hasFreeSlot reports whether the limits allow another device request for an OAuth client. total is the
// number of the client's pending requests, and inNetwork is how many of them came from the caller's
// network.
func hasFreeSlot(total, inNetwork int) bool {
	if total < maxPendingPerClient/2 {
		return inNetwork < maxPendingPerNetwork
	}
	return total < maxPendingPerClient && inNetwork < maxPendingPerNetworkUnderLoad
}

// releaseDeviceSlot stops counting a device request against the limits, by making its slot expire now.
// A failure is harmless, because the slot expires with its request anyway.
func (s *Service) releaseDeviceSlot(ctx context.Context, slot token.ID) {
	_, _, _ = s.config.Store.PutToken(ctx, token.Put{Kind: token.DeviceSlot, ID: slot, Seq: 1, Expires: s.config.Now().UTC()})
}
