package kafkacompare

import "slices"

// Allowance names a check without which a watch does not pass, unless the user accepts that. Its text is a value of --allow.
type Allowance string

// The allowances. Neither hides a defect that the watch does see.
const (
	// UncheckedZooKeeper accepts that the watch cannot read the ZooKeeper that the brokers name.
	UncheckedZooKeeper Allowance = "unchecked-zookeeper"
	// UncheckedController accepts that the login may not check the controller.
	UncheckedController Allowance = "unchecked-controller"
)

// Allowances returns all of them.
func Allowances() []Allowance { return []Allowance{UncheckedZooKeeper, UncheckedController} }

// omission is a check of the controller that could not be made.
type omission struct {
	allowance Allowance
	// check begins with "whether". advice says how to make it possible.
	check, reason, advice string
	// isTemporary means that another pass may be able to make it.
	isTemporary bool
}

// accepts reports whether an omission needs only a note. The end of a run needs no more, since its clients have used the cluster.
func (o Options) accepts(omitted omission) bool {
	return o.isRun() || slices.Contains(o.Allow, omitted.allowance)
}

func (o omission) asNote() string { return o.check + ", because " + o.reason }

func (o omission) asGap() string {
	return o.reason + ", so it is not known " + o.check + "; " + o.advice + ", or accept this with --allow " + string(o.allowance)
}
