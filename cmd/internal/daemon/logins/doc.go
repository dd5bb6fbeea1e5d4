// Package logins stores the login history, which shows operators why a login failed. Any member can
// query the history of the whole cluster.
//
// [History] records the login steps that this member has executed: logins in progress in memory,
// and finished logins in files in the data directory. [RecordingJourneys] also records requests
// that failed before any step ran. [Cluster] queries all members and merges their results.
// [Events] holds the other entries of users' timelines.
// [TrafficCounter] counts how often logins take each outcome of a journey.
package logins
