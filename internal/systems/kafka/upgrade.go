package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file implements the fault upgrade for KRaft. An upgrade has two parts. First each node is
// restarted in the new version. Then it is finalized by raising all features. The main one is
// metadata.version, after which the controller writes the records of the new version.

const (
	metadataVersionFeature = "metadata.version"
	finalizeInterval       = 500 * time.Millisecond
)

// laterDefaults has the features that a release supports before its upgrade switches them on, with the first release that does.
var laterDefaults = map[string]string{
	"eligible.leader.replicas.version": "4.1", "kraft.version": "4.1", "share.version": "4.2", "streams.version": "4.2",
}

// upgrade is the version that nodes are upgraded to, and how far that has come.
type upgrade struct {
	installation Installation
	image        string

	mu       sync.Mutex
	upgraded map[string]bool
	// stopFinalizing is set once the last node has been upgraded. It returns when no attempt runs any more.
	stopFinalizing func()
	// notFinalized says why the last attempt failed. It is nil before the first one, and after a success.
	notFinalized error
	// raised is zero until an attempt has succeeded.
	raised featureChange
}

// featureChange has the levels of metadata.version before and after a change, and counts the other features that it includes.
type featureChange struct {
	from, to      int16
	otherFeatures int
}

// upgraded returns the place of a node after its upgrade. Versions need different settings, so a node
// is installed with the configuration for both.
func (p place) upgraded() place {
	p.configFolder = "upgraded"
	return p
}

// findUpgrade finds what Options.UpgradeTo names. It returns nil if that is empty.
func (c *Cluster) findUpgrade(ctx context.Context) (_ *upgrade, err error) {
	if c.options.UpgradeTo == "" {
		return nil, nil
	}
	u := &upgrade{upgraded: map[string]bool{}}
	if c.options.Containers {
		u.image, u.installation, err = c.findImage(ctx, c.options.UpgradeTo)
	} else {
		u.installation, err = findRelease(ctx, c.options.UpgradeTo, c.options.Java)
	}
	if err != nil {
		return nil, err
	}
	// The default is the newest version in the cache, so an earlier --upgrade-to may have made it that one.
	if u.installation.Libs == c.installation.Libs && u.image == c.options.Image {
		return nil, fmt.Errorf("the nodes begin with Kafka %s already; begin with an older one, with --server-version", c.installation.Version)
	}
	return u, checkNoDowngrade(c.installation.Version, u.installation.Version)
}

// findRelease finds a release with KRaft in a folder, or downloads a version.
func findRelease(ctx context.Context, release, java string) (_ Installation, err error) {
	home := release
	if releaseVersion.MatchString(release) {
		if home, err = GetVersion(ctx, KRaft, release, func(string) {}); err != nil {
			return Installation{}, err
		}
	}
	if _, err := findJars(KRaft, home); err != nil {
		return Installation{}, errors.New("expected a version of Kafka such as 4.3.1, or the folder of an unpacked release with KRaft")
	}
	return Find(ctx, KRaft, home, java)
}

// checkNoDowngrade refuses an earlier minor release, which does not know the cluster's metadata.version.
func checkNoDowngrade(from, to string) error {
	minorRelease := func(version string) []int { return append(numbersOf(version), 0)[:2] }
	if slices.Compare(minorRelease(to), minorRelease(from)) < 0 {
		return fmt.Errorf("the nodes begin with Kafka %s, whose metadata %s cannot read; begin with an older one, with --server-version", from, to)
	}
	return nil
}

// Upgrade implements systems.ClusterAbilities.Upgrade. Once it has been called for every node, the upgrade is
// finalized in the background. InSync and CaughtUp return an error until that is done.
func (c *Cluster) Upgrade(ctx context.Context, node string) error {
	u, n := c.upgrade, c.Members[node]
	if u == nil || n == nil {
		return errors.ErrUnsupported
	}
	// Change alone would cut a controlled shutdown short. It does not matter here how the node has ended.
	_ = c.Terminate(ctx, node)
	arguments := javaArguments(c.options, u.installation, c.at[protocol.ID(node)].upgraded())
	if err := n.Change(ctx, func(command *places.Command) { *command = u.installation.command(u.image, arguments) }); err != nil {
		return err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.upgraded[node] = true
	if len(u.upgraded) == len(c.ids) && u.stopFinalizing == nil {
		u.startFinalizing(context.WithoutCancel(ctx), c.raiseFeatures)
	}
	return nil
}

// startFinalizing repeats an attempt until it succeeds. Kafka refuses it until every node has
// registered in the new version, which other faults may delay. The caller must hold u.mu.
func (u *upgrade) startFinalizing(ctx context.Context, attempt func(context.Context) (featureChange, error)) {
	u.notFinalized = errors.New("the last node has only just been upgraded")
	u.stopFinalizing = background.Start(ctx, func(ctx context.Context) {
		var firstLevel int16 // an attempt may take effect although its response is lost
		for sleep.For(ctx, finalizeInterval) {
			change, err := attempt(ctx)
			firstLevel = cmp.Or(firstLevel, change.from)
			u.mu.Lock()
			u.notFinalized = err
			if err == nil {
				u.raised = featureChange{firstLevel, change.to, change.otherFeatures}
			}
			u.mu.Unlock()
			if err == nil {
				return
			}
		}
	})
}

// raiseFeatures asks for the levels of the new release in one request, as "kafka-features.sh upgrade --release-version"
// does in Kafka's guide. It waits until all nodes run.
func (c *Cluster) raiseFeatures(ctx context.Context) (change featureChange, err error) {
	if err := systems.Each(c.Members, (*places.Node).Asleep); err != nil {
		return change, err
	}
	leader, err := c.connectToActiveController(ctx)
	if err != nil {
		return change, err
	}
	defer leader.Close()
	versions, err := requestAllFeatures(ctx, leader)
	if err != nil {
		return change, err
	}
	change = metadataVersionLevels(versions)
	if change.from == 0 || change.to == 0 {
		return change, fmt.Errorf("%s does not know its %s", leader.to, metadataVersionFeature)
	}
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.TimeoutMillis = int32(voterChangeTimeout.Milliseconds())
	request.FeatureUpdates = featuresOfRelease(versions, c.upgrade.installation.Version)
	change.otherFeatures = len(request.FeatureUpdates) - 1
	response, err := request.RequestWith(ctx, leader)
	if err != nil {
		return change, err
	}
	err = errorWithMessage(response.ErrorCode, response.ErrorMessage)
	for _, result := range response.Results {
		err = errors.Join(err, errorWithMessage(result.ErrorCode, result.ErrorMessage))
	}
	return change, err
}

// requestAllFeatures uses version 4 of ApiVersions if it can. Earlier versions leave out the features that can be switched off.
func requestAllFeatures(ctx context.Context, node *broker) (*kmsg.ApiVersionsResponse, error) {
	const versionWithAllFeatures = 4
	versions, err := requestVersions(ctx, node)
	if err != nil || kafkacompare.NewestVersion(versions, kmsg.ApiVersions) < versionWithAllFeatures {
		return versions, err
	}
	request := kmsg.NewPtrApiVersionsRequest()
	request.Version = versionWithAllFeatures
	request.ClientSoftwareName = watcherName
	request.ClientSoftwareVersion = "1"
	return request.RequestWith(ctx, node)
}

// featuresOfRelease returns the level of each feature that a release has by default. That is the newest that its nodes support.
func featuresOfRelease(versions *kmsg.ApiVersionsResponse, release string) (updates []kmsg.UpdateFeaturesRequestFeatureUpdate) {
	for _, feature := range versions.SupportedFeatures {
		firstRelease, isLate := laterDefaults[feature.Name]
		if feature.MaxVersion > 0 && (!isLate || !newer(firstRelease, release)) {
			updates = append(updates, kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: feature.Name, MaxVersionLevel: feature.MaxVersion})
		}
	}
	return updates
}

// metadataVersionLevels returns the level in force and the newest that a node supports. A level is 0 if it is missing.
func metadataVersionLevels(versions *kmsg.ApiVersionsResponse) (levels featureChange) {
	hasLoadedLog := versions.FinalizedFeaturesEpoch >= 0 // until then, a controller names the oldest level
	for _, feature := range versions.FinalizedFeatures {
		if feature.Name == metadataVersionFeature && hasLoadedLog {
			levels.from = feature.MaxVersionLevel
		}
	}
	for _, feature := range versions.SupportedFeatures {
		if feature.Name == metadataVersionFeature {
			levels.to = feature.MaxVersion
		}
	}
	return levels
}

// checkNotFinalizing returns an error while all nodes are upgraded, but metadata.version is not. u may be nil.
func (u *upgrade) checkNotFinalizing() error {
	if u == nil {
		return nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.notFinalized != nil {
		return fmt.Errorf("%s has not been raised: %w", metadataVersionFeature, u.notFinalized)
	}
	return nil
}

// describe says how far the upgrade of a cluster with some number of nodes has come.
func (u *upgrade) describe(nodes int) string {
	u.mu.Lock()
	defer u.mu.Unlock()
	var outcome string
	switch {
	case u.raised.to == 0:
		outcome = "was not raised"
	case u.raised.from == u.raised.to:
		outcome = fmt.Sprintf("%d is the newest already", u.raised.to)
	default:
		outcome = fmt.Sprintf("was raised from %d to %d", u.raised.from, u.raised.to)
	}
	if u.raised.otherFeatures > 0 {
		outcome += ", along with " + english.Count(u.raised.otherFeatures, "other feature")
	}
	return fmt.Sprintf("%d of %d nodes were upgraded to %s, and %s %s", len(u.upgraded), nodes, u.installation.Version, metadataVersionFeature, outcome)
}

// close ends the attempts to finalize. u may be nil.
func (u *upgrade) close() {
	if u == nil {
		return
	}
	u.mu.Lock()
	stop := u.stopFinalizing
	u.mu.Unlock()
	if stop != nil {
		stop()
	}
}
