package wire

// ScopeAdmin is the OAuth scope with which a service client requests a token for the administrative API.
const ScopeAdmin = "sojourn:admin"
