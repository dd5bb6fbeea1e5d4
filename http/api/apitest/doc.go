// Package apitest runs the whole REST API on in-memory stores, so that tests can exercise the API
// modules through HTTP requests.
package apitest
