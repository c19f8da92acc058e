package toolchain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// CheckOptions configure [Check].
type CheckOptions struct {
	// Module is the path of the module file, Model that of its model. An empty Model means the file
	// next to the module, where [Build] puts it.
	Module, Model string
	// Request is a request document to run encode with; nil means a placeholder that fits the
	// manifest.
	Request []byte
	// Data, if not empty, is the path of a table to run, and Label its column of expected answers.
	Data, Label string
	// Decimal is the decimal separator of Data, or 0 to infer it.
	Decimal ingest.Decimal
	// Tolerance, if not nil, is the largest accepted difference from an expected number.
	Tolerance *float64
	// Compiler and Progress are as in [BuildOptions].
	Compiler []string
	// CodeCache is that of the [BuildOptions], or empty.
	CodeCache string
	Progress  func(string)
	// LabelOptional runs a table that has only inputs and identifiers, instead of refusing it.
	LabelOptional bool
	// OnRow, if set, receives each row of Data with the outcome of its run.
	OnRow func(line int, request []byte, s *Sample)
	// OnPlan, if set, receives a summary for each combination of public arguments.
	OnPlan func(Summary)
	// Advise, if set, estimates the cost of checking a Plan's result.
	Advise func(*fhe.Plan) (Attestation, error)
}

// CheckReport is the result of [Check].
type CheckReport struct {
	File   string     `json:"file"`
	Module abi.Digest `json:"module"`
	Bytes  int64      `json:"bytes"`
	// Refused reports that a node would reject the module. Reasons then has at least one entry, and
	// starts with the one that the node would give.
	Refused bool     `json:"refused"`
	Reasons []Reason `json:"reasons"`
	// The remaining fields are set as far as the check got.
	Name      string `json:"name,omitempty"`
	Version   string `json:"version,omitempty"`
	Params    string `json:"params,omitempty"`
	Tolerance int    `json:"tolerance_bits,omitempty"`
	// CheckedBy is the manifest's "check". A Brain checked by a rerun has no precision figures.
	CheckedBy string   `json:"check,omitempty"`
	Functions int      `json:"functions,omitempty"`
	HostCalls []string `json:"host_functions,omitempty"`
	// About holds the display texts, which registration ignores.
	About Texts `json:"about"`
	// Recipe describes the recipe of an imported model; nil for other modules.
	Recipe *RecipeFacts  `json:"recipe,omitempty"`
	Plans  []CheckedPlan `json:"plans"`
	// Garbled is nil unless the module has sealed exact trees and is accepted.
	Garbled *sealing.Garbling `json:"garbled,omitempty"`
	// Language describes a language Brain, which has no Plans; nil for other Brains.
	Language *CheckedLanguage `json:"language,omitempty"`
	// Warnings name values that can overflow or lose a fraction, sources that have changed, and the
	// parts of the model and the table that are not read.
	Warnings []string `json:"warnings,omitempty"`
	// Table is nil without [CheckOptions.Data], and for a refused module.
	Table *CheckedTable `json:"table,omitempty"`

	manifest *abi.Manifest
}

// CheckedPlan is the Plan for one combination of public arguments, with its resource requirements.
type CheckedPlan struct {
	// Kind is empty unless the Brain is sealed.
	Kind    sealing.Kind `json:"kind,omitempty"`
	Args    string       `json:"public_arguments"`
	Program abi.Digest   `json:"program"`
	Plan    abi.Digest   `json:"plan"`
	Nodes   int          `json:"nodes"`
	Steps   int          `json:"steps"`
	Levels  int          `json:"levels"`
	Keys    KeyCost      `json:"keys"`
	// Rows is the most rows of a call to a member, and MemberUS roughly the CPU time of its Plan in
	// microseconds, without transfers and blinding. Both are 0 for a public Brain.
	Rows     int   `json:"rows,omitempty"`
	MemberUS int64 `json:"member_us,omitempty"`
	// Bootstraps is the number of bootstraps in the Plan.
	Bootstraps int `json:"bootstraps,omitempty"`
	// UploadBytes and DownloadBytes are the wire sizes of a task's inputs and results.
	UploadBytes   int64 `json:"upload_bytes"`
	DownloadBytes int64 `json:"download_bytes"`
	// ClientMemoryBytes is a client's peak memory: the guest, the Plan's constants, the key set
	// during generation, and the inputs. NodeMemoryBytes is a node's: the guest, the Plan and keys in
	// the engine's format, and the registers of a run.
	ClientMemoryBytes int64   `json:"client_memory_bytes"`
	NodeMemoryBytes   int64   `json:"node_memory_bytes"`
	Gas               GasCost `json:"gas"`
	// Work is the number of modular multiplications in a run.
	Work      int64       `json:"work"`
	Sample    Sample      `json:"sample"`
	Precision []Precision `json:"precision"`
	// Errors is empty unless the Brain declares an error of its own.
	Errors []OutputError `json:"errors,omitempty"`
	// Intervals reports that Precision holds for inputs that keep the argument of each Chebyshev
	// series within its interval.
	Intervals bool `json:"intervals"`
	// FactorMax, if not 0, means that Precision holds for inputs on which the values that the Brain
	// multiplies with each other do not exceed FactorMax.
	FactorMax int          `json:"factor_max,omitempty"`
	Attested  *Attestation `json:"attestation,omitempty"`
	variant   *registry.Variant
}

// KeyCost describes the key set that a client generates once.
type KeyCost struct {
	// Count is the number of keys, the relinearisation key included.
	Count           int  `json:"count"`
	Relinearisation bool `json:"relinearisation"`
	Rotations       int  `json:"rotations"`
	// Bytes is the wire size of the key set; 0 for a Plan without keys.
	Bytes int64 `json:"bytes"`
}

// GasCost holds the gas that each entry point uses on the sample request; 0 for one that did not
// run. A task's record has the sum of Infer and Steps.
type GasCost struct {
	Encode uint64 `json:"encode"`
	Infer  uint64 `json:"infer"`
	// Steps is the gas of the recorded steps at the highest level of the parameter set.
	Steps  uint64 `json:"steps"`
	Decode uint64 `json:"decode"`
}

// Precision bounds the error of one output, in bits relative to the output's bound.
type Precision struct {
	Output string `json:"output"`
	Bound  int    `json:"bound"`
	// ProvenBits holds for any node whose attestation verifies, and HonestBits for an honest node.
	ProvenBits int `json:"proven_bits"`
	HonestBits int `json:"honest_bits"`
}

// Attestation compares the costs of the ways to check a result, in microseconds on one core. They
// are estimated from operation counts, to within a factor of two.
type Attestation struct {
	Advice            string `json:"advice"`
	VerifyUS          int64  `json:"verify_us"`
	VerifyCommittedUS int64  `json:"verify_committed_us"`
	RerunUS           int64  `json:"rerun_us"`
}

// checkTimeout is long enough that gas ends a run first, even on a busy machine. A timeout would
// say nothing about the module.
const checkTimeout = 2 * time.Minute

// Check runs a node's registration checks on a module file and its model, without a node or a
// network. A rejected module is described in the report; an error means an unreadable file,
// another local failure, or [ErrMiscompiled].
func Check(ctx context.Context, o CheckOptions) (r *CheckReport, err error) {
	// Read one byte beyond the limit to detect an oversized file.
	file, err := readUpTo(o.Module, abi.ModuleBytesMax+1)
	if err != nil {
		return nil, fmt.Errorf("read module: %w", err)
	}
	c := &checker{options: o, file: file, report: &CheckReport{
		File: o.Module, Module: abi.SumDigest(file), Bytes: int64(len(file)),
		Reasons: []Reason{}, Plans: []CheckedPlan{}, About: readTexts(file),
		Recipe: readRecipe(file),
	}}
	if o.Progress == nil {
		c.options.Progress = func(string) {}
	}
	c.texts, _ = about.Read(file) // Damaged texts are ignored, also by clients.
	c.programs = make(map[string]*plainProgram)
	c.sandbox, err = runtime.New(ctx, runtime.Config{
		Compiler: o.Compiler, Observe: func(r runtime.Report) { c.last = r }, RunTimeout: checkTimeout,
		CacheDir: o.CodeCache,
	})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.sandbox.Close(context.WithoutCancel(ctx))) }()
	if o.Request != nil || o.Data != "" {
		if c.replay, err = newReplay(ctx, file); err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, c.replay.sandbox.Close(context.WithoutCancel(ctx))) }()
	}
	if err := cmp.Or(c.run(ctx), c.replay.failure()); err != nil {
		return nil, err
	}
	if o.Data != "" && !c.report.Refused {
		if err := c.runTable(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", o.Data, err)
		}
	}
	c.report.Warnings = append(c.report.Warnings, c.replay.warnings()...)
	return c.report, nil
}

// checker holds the state of one call of [Check].
type checker struct {
	options CheckOptions
	file    []byte
	sandbox *runtime.Runtime
	// replay is nil unless the author has given requests.
	replay   *replay
	registry *registry.Registry
	engine   fhe.Engine
	// last is the report of the last run.
	last   runtime.Report
	model  fhe.Model
	report *CheckReport
	// face is that of the Plan that is being checked, or nil if the Brain is public.
	face *face.Face
	// sealedProgram is the Program of a sealed Brain, once a Plan has matched its face.
	sealedProgram *fhe.Program
	// texts may be nil.
	texts *about.Section
	// programs has the checked Programs by their public arguments.
	programs map[string]*plainProgram
}

// plansBytes bounds the cache of compiled Plans. Each combination's Plan is compiled once and used
// twice.
const plansBytes = 1 << 30

func (c *checker) run(ctx context.Context) error {
	blobs := checkedBlobs{module: c.report.Module, file: c.file}
	manifest, err := abi.ModuleManifest(c.file)
	if err == nil {
		c.report.Name, c.report.Version = manifest.Name, manifest.Version
		c.report.Params, c.report.Tolerance = manifest.Params, manifest.ToleranceBits
		c.report.CheckedBy, c.report.manifest = manifest.CheckedBy, manifest
		if manifest.IsLanguage() {
			c.report.Warnings = brainsrc.ModelWarnings(manifest, nil)
			return c.runLanguage(ctx)
		}
		blobs.model, blobs.modelErr = readModelOf(manifest, c.options.Module, c.options.Model)
		c.report.Warnings = brainsrc.ModelWarnings(manifest, blobs.model)
	}
	c.model = fhe.ReadModel(blobs.model)
	c.engine = lattigo.New()
	config := registry.Config{
		Sandbox: c.sandbox, Blobs: blobs, Encoder: encode.New(), Supports: c.engine.Supports,
		CompiledBytesMax: plansBytes,
	}
	if err == nil && manifest.IsSealed() {
		return c.runSealed(ctx, config, blobs.model)
	}
	return c.runPlans(ctx, config)
}

// runPlans checks the module with a registry, and adds the Plan of each combination to the report.
func (c *checker) runPlans(ctx context.Context, config registry.Config) error {
	c.registry = registry.New(config)
	checked, refused := c.registry.Check(ctx, c.report.Module)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	cached := refused == nil
	if c.face != nil && c.face.IsBlock() && errors.Is(refused, registry.ErrNoise) {
		refused = nil // No proof covers a block.
	}
	c.report.Refused = refused != nil
	module, err := c.sandbox.Load(ctx, c.file)
	if err != nil && refused != nil {
		return errors.Join(c.refuse("", refused), c.survey())
	}
	if err != nil {
		return err
	}
	c.report.Functions = module.Facts().Functions
	c.report.HostCalls = module.Facts().HostFunctions
	for i, args := range module.Manifest().Combinations() {
		var digest abi.Digest // with it, the Plan comes from the cache
		if cached {
			digest = checked.Variants[i].PlanDigest
		}
		if err := c.plan(ctx, module, args, digest); err != nil {
			return err
		}
		if errors.Is(c.last.Err, runtime.ErrGas) || errors.Is(c.last.Err, runtime.ErrDeadline) {
			break // each of the others could take as long
		}
	}
	if refused != nil && len(c.report.Reasons) == 0 {
		return c.refuse("", refused)
	}
	return nil
}

// readModelOf reads the model that a manifest names, from path or from beside the module; nil
// for a Brain that has none.
func readModelOf(m *abi.Manifest, module, path string) ([]byte, error) {
	if m.Model == nil {
		return nil, nil
	}
	path = modelPath(module, path)
	model, err := readBounded(path, abi.ModelBytesMax)
	if err != nil {
		return nil, err
	}
	if have := abi.SumDigest(model); !have.Equal(m.Model.Digest) {
		return nil, fmt.Errorf("%s is %s, the manifest pins %s", path, have, m.Model.Digest)
	}
	return model, nil
}

// modelPath returns path, or if that is empty the path of the model beside a module.
func modelPath(module, path string) string {
	return cmp.Or(path, strings.TrimSuffix(module, ".wasm")+".model")
}

// checkedBlobs holds the two files, as the store of a node would.
type checkedBlobs struct {
	module      abi.Digest
	file, model []byte
	// modelErr says why there is no model.
	modelErr error
}

// ReadAll implements registry.Blobs.
func (b checkedBlobs) ReadAll(d abi.Digest, limit int64) ([]byte, error) {
	blob, err := b.model, b.modelErr
	if d.Equal(b.module) {
		blob, err = b.file, nil
	}
	if err == nil && int64(len(blob)) > limit {
		err = fmt.Errorf("%w: %d bytes, more than %d", abi.ErrModule, len(blob), limit)
	}
	return blob, err
}

// plan adds the Plan of one combination to the report, or the reasons why there is none.
func (c *checker) plan(
	ctx context.Context, module *runtime.Module, args abi.Args, digest abi.Digest,
) error {
	v, err := c.registry.Variant(ctx, c.report.Module, args, digest)
	if err == nil {
		m := module.Manifest()
		if noise := v.Noise.Check(m.OutputsFor(args), m.ToleranceBits); noise != nil {
			err = fmt.Errorf("%w: %w", registry.ErrNoise, noise)
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil && c.report.Refused {
		err = c.refuse(args.String(), err)
	}
	if v == nil {
		return err
	}
	p := checkedPlan(v, module.Manifest())
	if err := c.costs(ctx, module, &p); err != nil {
		return err
	}
	c.report.Plans = append(c.report.Plans, p)
	return nil
}

func checkedPlan(v *registry.Variant, m *abi.Manifest) CheckedPlan {
	plan := v.Compiled.Plan
	cost := plan.Cost()
	p := CheckedPlan{
		Args: v.Args.String(), Program: v.ProgramDigest, Plan: v.PlanDigest,
		Nodes: len(v.Program.Nodes), Steps: len(plan.Steps), Levels: cost.Depth,
		Keys: KeyCost{
			Count: len(plan.KeyNeed().Elements()), Relinearisation: plan.Relin,
			Rotations: len(plan.Galois), Bytes: cost.KeyBytes,
		},
		UploadBytes: cost.InputBytes, DownloadBytes: cost.OutputBytes,
		Work: squeeze.Work(plan), Intervals: v.Noise.Intervals, FactorMax: v.Noise.FactorMax,
		Precision: []Precision{}, variant: v, Bootstraps: squeeze.Count(plan).Bootstraps,
	}
	keys := squeeze.SharedKeys(plan)
	if p.Bootstraps > 0 {
		p.Keys.Count, p.Keys.Rotations = len(keys.Elements()), len(keys.Galois)
		p.Keys.Bytes = keys.Bytes(plan.Params)
	}
	for _, element := range keys.Galois {
		if fhe.IsLiftElement(element) {
			p.Keys.Rotations--
		}
	}
	for _, o := range v.Noise.Outputs {
		p.Precision = append(p.Precision, precisionOf(o, m.OutputsFor(v.Args)))
	}
	return p
}

// precisionOf converts absolute precision to bits relative to the bound.
func precisionOf(o fhe.OutputNoise, declared []abi.Output) Precision {
	p := Precision{Output: o.Name, ProvenBits: o.ProvenBits, HonestBits: o.HonestBits}
	for _, d := range declared {
		if d.Name != o.Name {
			continue
		}
		p.Bound = d.Bound
		for b := d.Bound; b > 1; b /= 2 {
			p.ProvenBits++
			p.HonestBits++
		}
	}
	return p
}

// readUpTo reads at most limit bytes of a file.
func readUpTo(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s: %w", path, fs.ErrInvalid)
	}
	if info.Size() <= limit {
		return os.ReadFile(path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	head := make([]byte, limit)
	_, err = f.ReadAt(head, 0)
	return head, errors.Join(err, f.Close())
}
