// Package server implements the HTTP server: a listener with optional TLS, resource limits and
// admission control, transaction IDs, an access log and graceful shutdown.
//
// # Request processing
//
// Each request passes these stages in order:
//
//  1. Connection limit. At the limit, the longest-idle connection is closed. If
//     no connection is idle, the new one gets 503.
//  2. Header size and time limits, enforced by net/http.
//  3. Routing by context path and mount. The longest prefix wins, handlers see
//     the full path, and nothing is redirected. Unknown paths get PingAM's JSON 404.
//  4. In-flight limit. Excess requests get 503 with Retry-After immediately.
//     Essential mounts (health checks) are exempt. Some slots are reserved, so
//     handlers call AdmitNewWork before they start new work.
//  5. Body size and time limits.
//  6. The handler, whose context expires at the request deadline. A panic causes
//     a 500 without details, and is logged with the transaction ID.
//
// # Graceful shutdown
//
// After DisableKeepAlives, every response closes its connection. When the context of Run ends, the
// server stops accepting connections and closes idle ones. Newly accepted connections have 100 ms
// to send a request, and in-flight requests have Limits.DrainTime to finish. After that, their
// contexts are canceled with the cause ErrServerClosed and their connections are closed.
package server
