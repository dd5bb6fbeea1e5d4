// Package autotls obtains and renews a cluster's HTTPS certificate with ACME (RFC 8555) and the
// TLS-ALPN-01 challenge (RFC 8737).
//
// All members share one encrypted document for each domain. The raft leader orders certificates and
// writes each step to that document before it takes the step, so another leader can continue. Every
// member serves the certificate and the pending challenge from its local copy, which needs no quorum.
package autotls
