package client

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"net/http"
	"strings"
	"time"

	"sojourn/http/wire"
)

// streamIdleTimeout is how long an event stream may be silent before the client gives up. The
// server sends a keep-alive every 15 seconds.
const streamIdleTimeout = time.Minute

// maxEventBytes limits the size of a line, and of an event's data, in an event stream.
const maxEventBytes = 256 << 10

// ErrQuiet means that an event stream delivered nothing, not even a keep-alive, for a minute.
var ErrQuiet = errors.New("client: the stream is silent")

// Changes subscribes to a realm's session notifications. It yields a wire.ChangeOpen change once
// the stream is open, and then a change whenever a session ends or its properties change. Operators
// and administrators see all sessions; other users see only the session in Config.Session.
//
// lastEventID is the Place of the last change that was received, from any member. If it is empty,
// the stream starts with the next change. The sequence always ends with an error. The error is
// io.EOF if the server closed the stream, and the preceding wire.ChangeOver change then gives the
// reason.
func (c *Client) Changes(ctx context.Context, realm, lastEventID string) iter.Seq2[wire.SessionChange, error] {
	return func(yield func(wire.SessionChange, error) bool) {
		ctx, stop := context.WithCancelCause(ctx)
		defer stop(nil)
		idleTimer := time.AfterFunc(streamIdleTimeout, func() { stop(ErrQuiet) })
		defer idleTimer.Stop()
		r := request{
			method: http.MethodGet, path: realmPath(realm) + "/sessions/notifications", version: "5.1", admin: true,
			header: map[string]string{"Accept": "text/event-stream"},
		}
		if lastEventID != "" {
			r.header["Last-Event-ID"] = lastEventID
		}
		body, err := c.openStream(ctx, r)
		if err != nil {
			yield(wire.SessionChange{}, causeOrErr(ctx, err))
			return
		}
		defer func() { _ = body.Close() }()
		if !yield(wire.SessionChange{Kind: wire.ChangeOpen}, nil) {
			return
		}
		for change, err := range readEvents(body, func() { idleTimer.Reset(streamIdleTimeout) }) {
			if err != nil {
				err = causeOrErr(ctx, err)
			}
			if !yield(change, err) {
				return
			}
		}
	}
}

// causeOrErr returns the cause of the context's cancellation, or err if ctx has not been canceled.
func causeOrErr(ctx context.Context, err error) error { return cmp.Or(context.Cause(ctx), err) }

// readEvents parses server-sent events from r and yields them as session changes, skipping
// malformed events. It calls onLine for every line, including keep-alives. The sequence ends with
// an error, which is io.EOF at the end of the input.
func readEvents(r io.Reader, onLine func()) iter.Seq2[wire.SessionChange, error] {
	return func(yield func(wire.SessionChange, error) bool) {
		lines := bufio.NewScanner(r)
		lines.Buffer(nil, maxEventBytes)
		var kind, eventID, data string
		for lines.Scan() {
			onLine()
			field, value, _ := strings.Cut(lines.Text(), ":")
			value = strings.TrimPrefix(value, " ")
			switch {
			case lines.Text() == "":
				change := wire.SessionChange{Kind: kind, Place: eventID}
				if data != "" && json.Unmarshal([]byte(data), &change) == nil && kind != "" && !yield(change, nil) {
					return
				}
				kind, eventID, data = "", "", ""
			case field == "event":
				kind = value
			case field == "id":
				eventID = value
			case field == "data":
				data += value
			}
			if len(data) > maxEventBytes {
				yield(wire.SessionChange{}, bufio.ErrTooLong)
				return
			}
		}
		yield(wire.SessionChange{}, cmp.Or(lines.Err(), io.EOF))
	}
}
