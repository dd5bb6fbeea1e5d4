// Package api is the router and middleware for all requests under /json. It determines the realm,
// the endpoint and the caller, and writes responses and errors.
//
//	ServeHTTP    handles CORS, routing, the query, the API version and CSRF protection
//	Operation    is a module's handler, which runs after its access policy is checked
//	WriteError   converts Go errors to PingAM's error responses
//
// The router defines no resources. The modules login, session, users and admin each provide a table
// of endpoints. This package has the helpers that they share, which follow PingAM's Common REST
// conventions: filtered and paged lists (list.go), revisions and preconditions (resource.go), and
// error messages for stored resources (store_errors.go).
//
// Per-request state lives in a pooled Request. The package avoids allocations, because validating a
// session must cost little more than echoing JSON.
package api
