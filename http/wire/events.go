package wire

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// TypeEvents is the media type of a server-sent event stream.
const TypeEvents = "text/event-stream"

// LeastPause is the minimum delay before a browser reconnects after the server has refused it an
// event stream.
const LeastPause = 5 * time.Second

// Listens reports whether a request is a browser's request for a server-sent event stream: a GET
// that accepts text/event-stream and has no Authorization header. A browser stops reconnecting
// permanently if the response is not a stream, whereas the operator's tools can handle a 503.
func Listens(method string, header map[string][]string) bool {
	return method == "GET" && len(header["Authorization"]) == 0 &&
		slices.ContainsFunc(header["Accept"], func(accept string) bool { return strings.Contains(accept, TypeEvents) })
}

// AppendRetry appends the "retry" field of a server-sent event stream, which sets the browser's
// reconnection delay. The delay is between minDelay and twice minDelay, with jitter taken from the
// milliseconds of now, so that disconnected browsers do not all reconnect at once.
func AppendRetry(b []byte, now time.Time, minDelay time.Duration) []byte {
	delay := minDelay + minDelay/1000*time.Duration(now.Nanosecond()/1e6)
	return append(strconv.AppendInt(append(b, "retry: "...), delay.Milliseconds(), 10), "\n\n"...)
}
