package nodes

import (
	"time"

	"sojourn/actors/node"
)

// meter is the node that increments a counter, under a configured metric key, in the memory of the
// member that runs the step. The count is approximate: a retried step is counted again, and a
// member's counts are lost when it stops. Use it to observe load, never to make decisions.
type meter struct{ metric string }

// meterType returns the Meter node type, which increments a counter in the member's metrics each
// time a login reaches the node.
func meterType() node.Type {
	return node.Type{
		Name:  "MeterNode",
		Title: "Meter",
		Help:  describeMeter(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			return meter{c.String("metricKey", "Metric Key", node.Required)}, nil
		},
	}
}

func describeMeter() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose: "Increments a counter in the member's metrics each time a login reaches the node. " +
			"The count is approximate: a retried login step is counted again, and a server restart resets it.",
		Attributes: map[string]string{
			"metricKey": "The value of the label `metric` in the Prometheus counter `sojourn_node_events_total`.",
		},
		Example: []string{"metricKey: signups"},
	}
}

func (n meter) Process(c *node.Context) (node.Action, error) {
	node.Do(c, node.RecordMetric{Kind: node.Meter, Key: n.metric})
	return node.Goto(node.Next), nil
}

// readStartTimeKey reads the attribute that names the state key shared by the Timer Start and Timer
// Stop nodes. That key holds the start time in Unix milliseconds.
func readStartTimeKey(c *node.Config) string {
	return c.String("startTimeProperty", "Start Time Property", node.Default("TimerNodeStartTime"), node.Required)
}

// timerStartType returns the node type that records the current time in shared state, for a later
// Timer Stop node.
func timerStartType() node.Type {
	return node.Type{
		Name:  "TimerStartNode",
		Title: "Timer Start",
		Help:  describeTimerStart(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			key := readStartTimeKey(c)
			return node.Func(func(c *node.Context) { c.State.PutShared(key, float64(c.Now.UnixMilli())) }), nil
		},
	}
}

func describeTimerStart() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose:  "Records the current time in shared state, for a later Timer Stop.",
		Attributes: map[string]string{
			"startTimeProperty": "The shared state key that receives the start time, in milliseconds since 1970.",
		},
	}
}

// timerStop is the node that records the time elapsed since the Timer Start node as a metric. It
// records nothing if no timer was started. A retried step is recorded again.
type timerStop struct{ startTimeKey, metric string }

// timerStopType returns the Timer Stop node type, which records the time since a Timer Start node
// ran as a metric.
func timerStopType() node.Type {
	return node.Type{
		Name:  "TimerStopNode",
		Title: "Timer Stop",
		Help:  describeTimerStop(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			n := timerStop{startTimeKey: readStartTimeKey(c), metric: c.String("metricKey", "Metric Key", node.Required)}
			c.Inputs(n.startTimeKey)
			return n, nil
		},
	}
}

func describeTimerStop() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose: "Measures the time since the Timer Start node ran, and records it in the server's metrics. " +
			"If none has run, nothing is recorded.",
		Attributes: map[string]string{
			"startTimeProperty": "The shared state key that Timer Start has used.",
			"metricKey":         "The value of the label `metric` in the Prometheus counters `sojourn_node_seconds_total` and `sojourn_node_events_total`.",
		},
		Example: []string{"metricKey: signup_time"},
	}
}

// Process records the time since the Timer Start node ran as a metric, and continues. It records
// nothing if no timer was started.
func (n timerStop) Process(c *node.Context) (node.Action, error) {
	if started := int64(c.State.GetNumber(n.startTimeKey)); started != 0 {
		node.Do(c, node.RecordMetric{Kind: node.Timer, Key: n.metric, Value: max(c.Now.Sub(time.UnixMilli(started)), 0)})
	}
	return node.Goto(node.Next), nil
}
