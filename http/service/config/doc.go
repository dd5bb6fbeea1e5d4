// Package config owns every change of the configuration, whether it comes from the REST API, from files or
// from a backup.
//
// Kinds is the table of what can be configured. Service.Apply runs a function that reads and writes documents
// through a Tx, checks the resulting state against that table, and commits the writes together with their
// history entries and journey versions.
//
// Each realm has a guard document (journeyhistory.Guard), which every change of that realm replaces. A Tx reads
// the guard before anything else in a realm, and commits only if it is unchanged. Otherwise Apply runs the
// function again, so whatever the function has checked still holds when its writes take effect.
package config
