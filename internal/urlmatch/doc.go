// Package urlmatch normalizes URLs and other resource names, and matches them against PingAM's patterns.
//
// Glob is the wildcard matcher. A Pattern applies it to each part of a normalized Resource, and an Index finds the
// matching patterns among thousands. A Visit is an HTTP request that a reverse proxy asks about, with every way in
// which the application behind the proxy may read it.
package urlmatch
