package state

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// registerModule adds a verified version to a slot, and takes the slot if it is free.
func (c *call) registerModule(m *raftlogv1.RegisterModule) *Error {
	version, err := c.parseVersion(m)
	if err != nil {
		return err
	}
	if err := parseName("name", m.GetName()); err != nil {
		return err
	}
	if _, taken := c.libraries[m.GetName()]; taken {
		return refuse(CodeNameOfLibrary, "name", "a library is named %q", m.GetName())
	}
	if err := c.refuseSealName(m.GetName()); err != nil {
		return err
	}
	if err := c.holdVersion(&version); err != nil {
		return err
	}
	id, err := c.permittedSlot(c.signer, m.GetBrain(), m.GetName())
	if err != nil {
		return err
	}
	brain := Brain{ID: id, Name: m.GetName(), Author: version.Author}
	if c.inUse(id) {
		old := c.brains[id]
		if old.Name != m.GetName() {
			return refuse(CodeInvalidArgument, "name", causeSlotInUse+": %d is %q", id, old.Name)
		}
		brain = old.clone()
	}
	c.note("register_module", "brain", id, "name", brain.Name, "module", version.Module,
		"version", version.Name)
	return c.addVersion(&brain, version)
}

// permittedSlot returns the slot of a registration if the author may use it.
func (s *State) permittedSlot(
	author abi.Address, number uint32, name string,
) (abi.BrainID, *Error) {
	id, err := s.chooseSlot(author, number, name)
	if err != nil {
		return 0, err
	}

	err = s.needSlot(author, id)
	if err != nil && err.Code == CodeBrainTaken && number == 0 {
		return 0, refuse(CodeNameTaken, "name", "slot %d is named %q", id, name)
	}
	return id, err
}

// chooseSlot finds the slot of a registration: the requested one, or for 0 the slot with that name,
// or else the lowest free slot. If slots need licences, the last choice is the author's lowest
// licensed slot without a Brain.
func (s *State) chooseSlot(author abi.Address, number uint32, name string) (abi.BrainID, *Error) {
	if number > abi.BrainsMax {
		return 0, refuse(CodeBrainLimit, "brain", "slot %d exceeds the last slot, %d", number,
			abi.BrainsMax)
	}
	holder, taken := s.names[name]
	if number != 0 {
		if taken && holder != abi.BrainID(number) {
			return 0, refuse(CodeNameTaken, "name", "slot %d is named %q", holder, name)
		}
		return abi.BrainID(number), nil
	}
	if taken {
		return holder, nil
	}
	if s.network.terms.Licences {
		return s.emptySlot(author)
	}
	for id := abi.BrainID(1); id <= abi.BrainsMax; id++ {
		if !s.occupied(id) {
			return id, nil
		}
	}
	return 0, refuse(CodeBrainLimit, "brain", "all %d slots are in use", abi.BrainsMax)
}

// addVersion adds a version to a Brain, which must be an unshared copy.
func (c *call) addVersion(brain *Brain, version Version) *Error {
	c.resp.Brain = brain.ID
	if i := brain.version(version.Module); i >= 0 {
		old := brain.Versions[i]
		if c.level >= level.AdminRegistration && c.may(c.signer, RoleAdmin) {
			version.Author = old.Author // an admin may restore any author's lost version
		}
		if old.State == ModuleVerified || old.State.inService() {
			if !sameVersion(&old, &version) || c.level >= level.RegisteredWork {
				if c.level >= level.MultiplePlans && c.addPlans(brain, i, &version) {
					return nil
				}
				return refuse(CodeModuleExists, "module_digest",
					"slot %d already has the module with different digests or parameters", brain.ID)
			}
			c.resp.Existing = true
			return nil
		}
		if old.State == ModuleDraining {
			c.refer(old.blobs(), -1)
		}
		brain.Versions = slices.Delete(brain.Versions, i, i+1)
	}
	if len(brain.Versions) >= VersionsMax {
		i := slices.IndexFunc(brain.Versions, func(v Version) bool {
			return v.State == ModuleRemoved
		})
		if i < 0 {
			return refuse(CodeVersionLimit, "module_digest", "slot %d has %d versions", brain.ID,
				len(brain.Versions))
		}
		brain.Versions = slices.Delete(brain.Versions, i, i+1)
	}
	version.State = ModuleVerified
	version.RegisteredMS = c.nowMS
	version.RegisterIndex = c.index
	brain.Retired = false
	brain.Versions = append(brain.Versions, version)
	c.refer(version.blobs(), 1)
	c.names[brain.Name] = brain.ID
	c.putBrain(*brain)
	c.emitModule(brain.ID, &version)
	return nil
}

// sameVersion compares the fields that an author supplies, ignoring state and times.
func sameVersion(a, b *Version) bool {
	return sameModule(a, b) && slices.EqualFunc(a.Variants, b.Variants, sameVariant)
}

func sameModule(a, b *Version) bool {
	return a.Module == b.Module && a.Manifest == b.Manifest && a.Model == b.Model &&
		slices.Equal(a.ModelParts, b.ModelParts) && a.Params == b.Params &&
		a.Name == b.Name && a.Author == b.Author
}

func (c *call) putBrain(b Brain) {
	b.ChangeIndex = c.index
	c.brains[b.ID] = &b
}

func (c *call) emitModule(id abi.BrainID, v *Version) {
	c.emit(Event{Kind: EventModule, Brain: id, Module: v.Module, ModuleState: v.State})
}

// parseVersion reads a registration and checks that the signer may make it.
func (c *call) parseVersion(m *raftlogv1.RegisterModule) (Version, *Error) {
	author, err := parseAddress("author", m.GetAuthor())
	if err != nil {
		return Version{}, err
	}
	if err := c.need(RoleAuthor); err != nil {
		return Version{}, err
	}
	if err := c.needSelfOrAdmin(author); err != nil {
		return Version{}, err
	}
	v := Version{Author: author, Params: m.GetParams(), Name: m.GetVersion()}
	if v.Module, err = parseDigest("module_digest", m.GetModuleDigest()); err != nil {
		return Version{}, err
	}
	if v.Manifest, err = parseDigest("manifest_digest", m.GetManifestDigest()); err != nil {
		return Version{}, err
	}
	if v.Model, err = parseOptionalDigest("model_digest", m.GetModelDigest()); err != nil {
		return Version{}, err
	}
	if err := parseName("params", v.Params); err != nil {
		return Version{}, err
	}
	if v.Name != "" {
		if err := parseName("version", v.Name); err != nil {
			return Version{}, err
		}
	}
	if c.level >= level.Language && v.Params == abi.ParamsMasked {
		return v, parseLanguage(m, &v)
	}
	if len(m.GetModelParts()) > 0 {
		return Version{}, refuse(CodeInvalidArgument, "model_parts",
			"only the model of a language Brain may have parts")
	}
	v.Variants, err = parseVariants(m.GetVariants(), c.level)
	return v, err
}

func parseVariants(list []*raftlogv1.Variant, level int) ([]Variant, *Error) {
	if most := variantsMax(level); len(list) == 0 || len(list) > most {
		return nil, refuse(CodeInvalidArgument, "variants", "%d variants, expected 1 to %d",
			len(list), most)
	}
	out := make([]Variant, 0, len(list))
	for i, m := range list {
		v, err := parseVariant(m)
		if err != nil {
			return nil, err
		}
		if i > 0 && !follows(out, &v, level) {
			return nil, refuse(CodeInvalidArgument, "variants",
				"the variants are not sorted by arguments or have duplicates")
		}
		out = append(out, v)
	}
	return out, nil
}

func parseVariant(m *raftlogv1.Variant) (Variant, *Error) {
	args, err := parseArgs("variants.args", m.GetArgs())
	if err != nil {
		return Variant{}, err
	}
	v := Variant{Args: args, NeedsKeys: m.GetNeedsKeys(), Work: min(m.GetWork(), workMax)}
	if v.Program, err = parseDigest("variants.program_digest", m.GetProgramDigest()); err != nil {
		return Variant{}, err
	}
	if v.Plan, err = parseDigest("variants.plan_digest", m.GetPlanDigest()); err != nil {
		return Variant{}, err
	}
	if n := len(m.GetConstantsDigests()); n > ConstantsMax {
		return Variant{}, refuse(CodeInvalidArgument, "variants.constants_digests",
			"%d constants, the limit is %d", n, ConstantsMax)
	}
	for _, b := range m.GetConstantsDigests() {
		d, err := parseDigest("variants.constants_digests", b)
		if err != nil {
			return Variant{}, err
		}
		v.Constants = append(v.Constants, d)
	}
	return v, nil
}

// compareArgs orders lists of arguments, pair by pair, by name and then by value; a list comes
// after its prefixes.
func compareArgs(a, b abi.Args) int {
	return slices.CompareFunc(a, b, func(x, y abi.Arg) int {
		if x.Name != y.Name {
			return strings.Compare(x.Name, y.Name)
		}
		return strings.Compare(x.Value, y.Value)
	})
}

// holdVersion refuses a version whose blobs are not all committed.
func (c *call) holdVersion(v *Version) *Error {
	if err := c.holdPublic("module_digest", v.Module, BlobModule); err != nil {
		return err
	}
	if !v.Model.IsZero() {
		if err := c.holdPublic("model_digest", v.Model, BlobModel); err != nil {
			return err
		}
	}
	for _, part := range v.ModelParts {
		if err := c.holdPublic("model_parts", part, BlobModel); err != nil {
			return err
		}
	}
	for _, x := range v.Variants {
		if err := c.holdPublic("variants.program_digest", x.Program, BlobProgram); err != nil {
			return err
		}
		if err := c.holdPublic("variants.plan_digest", x.Plan, BlobPlan); err != nil {
			return err
		}
		for _, d := range x.Constants {
			if err := c.holdPublic("variants.constants_digests", d, BlobConstants); err != nil {
				return err
			}
		}
	}
	return nil
}

// ownBrain finds a slot in use that the signer may change, and checks the signature if one is
// required.
func (c *call) ownBrain(number uint32) (Brain, *Error) {
	b, ok := c.brains[abi.BrainID(min(number, abi.BrainsMax+1))]
	if !ok || !b.InUse() {
		return Brain{}, refuse(CodeUnknownBrain, "brain", "slot %d is free", number)
	}
	if c.signer == c.ownerOf(b) {
		if err := c.need(RoleAuthor); err != nil {
			return Brain{}, err
		}
	} else if err := c.need(RoleAdmin); err != nil {
		return Brain{}, err
	}
	return b.clone(), c.needSigned()
}

// activateModule swaps the active version; the old one drains, or is kept.
func (c *call) activateModule(m *raftlogv1.ActivateModule) *Error {
	module, err := parseDigest("module_digest", m.GetModuleDigest())
	if err != nil {
		return err
	}
	brain, err := c.ownBrain(m.GetBrain())
	if err != nil {
		return err
	}
	c.resp.Brain = brain.ID
	c.note("activate_module", "brain", brain.ID, "name", brain.Name, "module", module)
	i := brain.version(module)
	if i < 0 {
		return refuse(CodeUnknownModule, "module_digest", "slot %d has no version %s", brain.ID,
			module)
	}
	switch brain.Versions[i].State {
	case ModuleActive:
		c.useLicence(brain.ID)
		c.resp.Existing = true
		return nil
	case ModuleVerified, ModuleKept, ModuleDraining:
		if brain.Retired {
			return refuse(CodeModuleNotReady, "brain", "slot %d is being retired", brain.ID)
		}
	case ModuleUploaded, ModuleRemoved:
		return refuse(CodeModuleNotReady, "module_digest", "version %s is %s", module,
			brain.Versions[i].State)
	}
	if previous, ok := brain.Active(); ok {
		j := brain.version(previous.Module)
		if !m.GetKeepPrevious() {
			c.drain(&brain, j)
		} else if err := c.keepVersion(&brain, j, i); err != nil {
			return err
		}
	}
	brain.Versions[i].State = ModuleActive
	c.useLicence(brain.ID)
	c.putBrain(brain)
	c.emitModule(brain.ID, &brain.Versions[i])
	return nil
}

// drain takes a version out of service: it is removed at once if it has no open tasks.
func (c *call) drain(brain *Brain, i int) {
	v := &brain.Versions[i]
	v.State = ModuleDraining
	if c.open[versionKey{brain.ID, v.Module}] == 0 {
		c.removeVersion(v)
	}
	c.emitModule(brain.ID, v)
}

func (c *call) removeVersion(v *Version) {
	v.State = ModuleRemoved
	c.refer(v.blobs(), -1)
}

// retireBrain takes every version out of service, unless the command names one. The slot and its
// name are free when the last version is removed.
func (c *call) retireBrain(m *raftlogv1.RetireBrain) *Error {
	brain, err := c.ownBrain(m.GetBrain())
	if err != nil {
		return err
	}
	c.resp.Brain = brain.ID
	if len(m.GetModuleDigest()) > 0 {
		return c.retireVersion(brain, m.GetModuleDigest())
	}
	c.note("retire_brain", "brain", brain.ID, "name", brain.Name)
	if brain.Retired {
		c.resp.Existing = true
		return nil
	}
	c.retire(brain)
	return nil
}

// retire takes every version of a Brain out of service; the Brain must be an unshared copy.
func (c *call) retire(brain Brain) {
	brain.Retired = true
	for i := range brain.Versions {
		if s := brain.Versions[i].State; s.inService() || s == ModuleVerified {
			c.drain(&brain, i)
		}
	}
	c.putBrain(brain)
	c.releaseName(&brain)
	c.emit(Event{Kind: EventBrain, Brain: brain.ID})
}

// releaseName frees the name of a slot that is free, and the seats at it. Its price goes, too, and
// the licence if it was given back.
func (c *call) releaseName(b *Brain) {
	if !b.InUse() && c.names[b.Name] == b.ID {
		delete(c.names, b.Name)
		delete(c.seats, seatRow{b.ID, false})
		delete(c.seats, seatRow{b.ID, true})
		c.clearMembers(b.ID)
		delete(c.network.prices, b.ID)
		if c.network.licences[b.ID].Released {
			c.endLicence(b.ID)
		}
	}
}

// setBrainQuorum sets how many validators have to agree about proofs of a Brain's tasks.
func (c *call) setBrainQuorum(m *raftlogv1.SetBrainQuorum) *Error {
	brain, err := c.ownBrain(m.GetBrain())
	if err != nil {
		return err
	}
	if m.GetVerdictQuorum() > VerdictQuorumCeiling {
		return refuse(CodeInvalidArgument, "verdict_quorum", "%d exceeds the limit of %d",
			m.GetVerdictQuorum(), VerdictQuorumCeiling)
	}
	c.resp.Brain = brain.ID
	c.note("set_brain_quorum", "brain", brain.ID, "name", brain.Name, "verdict_quorum",
		m.GetVerdictQuorum())
	if brain.Quorum == m.GetVerdictQuorum() {
		c.resp.Existing = true
		return nil
	}
	brain.Quorum = m.GetVerdictQuorum()
	c.putBrain(brain)
	c.emit(Event{Kind: EventBrain, Brain: brain.ID})
	return nil
}

// closeTask counts a task as closed; a draining version goes with its last one.
func (c *call) closeTask(t *Task) {
	c.countLive(t, -1)
	if c.level >= level.Network {
		paid := c.settlePrice(t)
		c.enterTask(t, paid)
		c.closePools(t, paid)
	}
	b, ok := c.brains[t.Brain]
	if !ok || c.open[versionKey{t.Brain, t.Module}] > 0 {
		return
	}
	i := b.version(t.Module)
	if i < 0 || b.Versions[i].State != ModuleDraining {
		return
	}
	brain := b.clone()
	c.removeVersion(&brain.Versions[i])
	c.putBrain(brain)
	c.releaseName(&brain)
	c.emitModule(brain.ID, &brain.Versions[i])
}
