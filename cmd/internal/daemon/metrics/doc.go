// Package metrics exports a member's metrics in the Prometheus text format. It exports metrics with
// PingAM's names, so that PingAM's dashboards work, and additional metrics with the prefix
// sojourn_.
//
// Each component maintains its own counters. A [Sample] is a snapshot of all counters, a table of
// metric families maps the sample to time series, and an encoder formats the series.
package metrics
