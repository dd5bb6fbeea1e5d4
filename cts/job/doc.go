// Package job is the replicated queue for work that follows a change, such as sending an email or
// deleting the data of a realm.
//
//	job.go          Job, and the Handler that runs the jobs of one Kind
//	queue.go        Queue.Prepare, Enqueue and Await, which work on every member
//	operator.go     listing and retrying jobs
//	format.go       how a job is stored as a generic token
//	run.go          which member runs a job
//	scheduler.go    when it runs: lanes, workers and bounds
//	pace.go         how a destination's rate limit slows its lanes
//	destination.go  how the members share what they have learned about that limit
//	attempt.go      one attempt, and the write that records its outcome
//
// Every member tracks the pending jobs as it applies the raft log, and the leader runs them. A job runs
// at least once: if the leader fails before it has recorded the outcome, the next leader runs the job
// again, possibly while the old attempt is still being canceled.
package job
