//go:build linux

package driver

import (
	"bytes"
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"
	"unsafe"

	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
)

// Device describes a GPU as the driver reports it.
type Device struct {
	Name string
	// Major and Minor are its compute capability.
	Major, Minor int
	// MemoryBytes is the memory that was free when it was opened.
	MemoryBytes int64
	// Devices is the number of GPUs of this machine.
	Devices int
	// Driver is the version of CUDA that the driver is for, 13000 for 13.0.
	Driver int
}

// String returns a description of the device in one line.
func (d Device) String() string {
	return fmt.Sprintf("%s, compute capability %d.%d, %d MB free, driver for CUDA %d.%d", d.Name,
		d.Major, d.Minor, d.MemoryBytes/1e6, d.Driver/1000, d.Driver%1000/10)
}

// The attributes of a device that are asked for, by the driver's numbers.
const (
	attributeMajor = 75
	attributeMinor = 76
	// attributeFloatRatio is how many operations on 32-bit floats it does in the time of one on 64-bit
	// floats.
	attributeFloatRatio = 87
)

// functionShared is the driver's number of the shared memory that a kernel's launches may ask for.
const functionShared = 8

// The options with which the driver logs why it rejects a module, by the driver's numbers.
const (
	optionErrorLog      = 5
	optionErrorLogBytes = 6
)

// errorLogBytes bounds that log.
const errorLogBytes = 2048

// floatRatioMax is the ratio up to which transforms in floats are faster: GPUs for computing have
// 2, others 32 and more.
const floatRatioMax = 4

// capabilityMin is ten times the compute capability that the kernels are compiled for.
const capabilityMin = 75

// gadgetTeamsMax limits the teams in a block of kernels.Gadget. The kernel allows one more, but its
// tiles would not fit in the 64 KiB of shared memory that compute capability 7.5 has.
const gadgetTeamsMax = 7

// device is an opened GPU. Its methods have to be called within do.
type device struct {
	*library
	Device

	arithmetic kernels.Arithmetic
	context    uintptr
	kernels    [kernels.Fold + 1]uintptr
	// allocated is the size of all regions. The driver's own figure for free memory also changes
	// with its page size and with other processes.
	allocated atomic.Int64
	// secret is [Options.Secret].
	secret bool
}

// deviceCount initializes the driver and returns the number of GPUs.
func (l *library) deviceCount() (int, error) {
	var count int32
	if err := l.call(cuInit, 0); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrLibrary, err)
	}
	if err := l.call(cuDeviceGetCount, uintptr(unsafe.Pointer(&count))); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrLibrary, err)
	}
	return int(count), nil
}

// openDevice opens a GPU by its number and loads the kernels, which takes seconds the first time.
func openDevice(l *library, number int, a kernels.Arithmetic) (*device, error) {
	d := &device{library: l, arithmetic: a}
	count, err := l.deviceCount()
	if err != nil {
		return nil, err
	}
	if number < 0 || number >= count {
		return nil, fmt.Errorf("%w: no device number %d, found %d devices", ErrLibrary, number, count)
	}
	d.Devices = count
	var handle int32
	if err := l.call(cuDeviceGet, uintptr(unsafe.Pointer(&handle)), uintptr(number)); err != nil {
		return nil, err
	}
	if err := d.describe(uintptr(handle)); err != nil {
		return nil, err
	}
	if d.Major*10+d.Minor < capabilityMin {
		return nil, fmt.Errorf("%w: %s has compute capability %d.%d, at least %d.%d is needed",
			ErrLibrary, d.Name, d.Major, d.Minor, capabilityMin/10, capabilityMin%10)
	}
	if err := l.call(cuDevicePrimaryCtxRetain, uintptr(unsafe.Pointer(&d.context)),
		uintptr(handle)); err != nil {
		return nil, err
	}
	text, err := kernels.PTX()
	if err != nil {
		return nil, err
	}
	return d, d.do(func() error { return d.load(text) })
}

// describe asks the device what it is.
func (d *device) describe(handle uintptr) error {
	var name [128]byte
	var major, minor, ratio, version int32
	if err := d.call(cuDeviceGetName, uintptr(unsafe.Pointer(&name)), uintptr(len(name)-1),
		handle); err != nil {
		return err
	}
	for i, c := range name {
		if c == 0 {
			d.Name = string(name[:i])
			break
		}
	}
	for attribute, value := range map[uintptr]*int32{
		attributeMajor: &major, attributeMinor: &minor, attributeFloatRatio: &ratio,
	} {
		if err := d.call(cuDeviceGetAttribute, uintptr(unsafe.Pointer(value)), attribute,
			handle); err != nil {
			return err
		}
	}
	if err := d.call(cuDriverGetVersion, uintptr(unsafe.Pointer(&version))); err != nil {
		return err
	}
	d.Major, d.Minor, d.Driver = int(major), int(minor), int(version)
	if d.arithmetic == "" && ratio <= floatRatioMax {
		d.arithmetic = kernels.Floats
	} else if d.arithmetic == "" {
		d.arithmetic = kernels.Words
	}
	return nil
}

// load compiles the kernels and asks for the free memory.
func (d *device) load(ptx []byte) error {
	module, err := d.loadModule(ptx)
	if err != nil {
		return fmt.Errorf("load the kernels: %w", err)
	}
	for i, name := range kernels.AllNames(d.arithmetic) {
		symbol := append([]byte(name), 0)
		if err := d.call(cuModuleGetFunction, uintptr(unsafe.Pointer(&d.kernels[i])), module,
			uintptr(unsafe.Pointer(&symbol[0]))); err != nil {
			return fmt.Errorf("load kernel %s: %w", name, err)
		}
		if kernels.Kernel(i) > kernels.Gadget {
			continue
		}
		if err := d.call(cuFuncSetAttribute, d.kernels[i], functionShared,
			max(kernels.ColumnsTeams*kernels.ColumnsBytes, gadgetTeamsMax*kernels.RowsBytes),
		); err != nil {
			return fmt.Errorf("load kernel %s: %w", name, err)
		}
	}
	d.MemoryBytes, err = d.freeBytes()
	return err
}

// loadModule has the driver assemble PTX. An error includes the assembler's log.
func (d *device) loadModule(ptx []byte) (module uintptr, err error) {
	ptx = append(ptx, 0)
	var log [errorLogBytes]byte
	options := [...]int32{optionErrorLog, optionErrorLogBytes}
	// The driver reads an array of two pointer-sized values.
	values := struct {
		log   *byte
		bytes uintptr
	}{&log[0], uintptr(len(log))}
	err = d.call(cuModuleLoadDataEx, uintptr(unsafe.Pointer(&module)),
		uintptr(unsafe.Pointer(&ptx[0])), uintptr(len(options)), uintptr(unsafe.Pointer(&options)),
		uintptr(unsafe.Pointer(&values)))
	if text, _, _ := bytes.Cut(log[:], []byte{0}); err != nil && len(text) > 0 {
		err = fmt.Errorf("%w: %s", err, bytes.TrimSpace(text))
	}
	return module, err
}

// freeBytes returns the memory that the device has left.
func (d *device) freeBytes() (int64, error) {
	var free, total uint64
	err := d.call(cuMemGetInfo, uintptr(unsafe.Pointer(&free)), uintptr(unsafe.Pointer(&total)))
	return int64(free), err
}

// do calls f on a thread for which the device is the current one.
func (d *device) do(f func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := d.call(cuCtxSetCurrent, d.context); err != nil {
		return err
	}
	return f()
}

// region is memory of the device.
type region struct {
	address uintptr
	bytes   int64
}

// at returns the address that many bytes on.
func (r region) at(bytes int64) uintptr { return r.address + uintptr(bytes) }

func (d *device) allocate(bytes int64) (region, error) {
	r := region{bytes: max(bytes, wordBytes)}
	err := d.call(cuMemAlloc, uintptr(unsafe.Pointer(&r.address)), uintptr(r.bytes))
	if err != nil {
		return region{}, fmt.Errorf("allocate %d bytes: %w", bytes, err)
	}
	d.allocated.Add(r.bytes)
	return r, nil
}

// free gives memory back. The driver has no remedy if that fails, nor have we. Secret memory that
// cannot be cleared stays allocated.
func (d *device) free(regions ...region) {
	for _, r := range regions {
		if r.address != 0 && (!d.secret || d.zero(r) == nil) {
			_ = d.call(cuMemFree, r.address)
			d.allocated.Add(-r.bytes)
		}
	}
}

// zero clears a region that no stream uses, and waits for that.
func (d *device) zero(r region) error {
	return errors.Join(d.call(cuMemsetD8Async, r.address, 0, uintptr(r.bytes), 0), d.wait(0))
}

// pinned is memory of the host that the device copies from and to by itself.
type pinned struct {
	words []uint64
	start unsafe.Pointer
}

func (d *device) pin(words int) (pinned, error) {
	p := pinned{}
	words = max(words, 1)
	if err := d.call(cuMemHostAlloc, uintptr(unsafe.Pointer(&p.start)), uintptr(words*wordBytes),
		0); err != nil {
		return pinned{}, fmt.Errorf("pin %d words: %w", words, err)
	}
	p.words = unsafe.Slice((*uint64)(p.start), words)
	return p, nil
}

func (d *device) unpin(p pinned) {
	if d.secret {
		clear(p.words)
	}
	if p.start != nil {
		_ = d.call(cuMemFreeHost, uintptr(p.start))
	}
}

// stream is a queue of work of the device.
type stream uintptr

func (d *device) newStream() (stream, error) {
	const nonBlocking = 1
	var s stream
	err := d.call(cuStreamCreate, uintptr(unsafe.Pointer(&s)), nonBlocking)
	return s, err
}

// wait returns when all work of a stream is done, or what ended it.
func (d *device) wait(s stream) error { return d.call(cuStreamSynchronize, uintptr(s)) }

// upload copies to the device, download from it. The driver may read the words at any time until
// the stream is done, pinned or not, so the caller must keep them alive and unchanged until then.
func (d *device) upload(s stream, to uintptr, words []uint64) error {
	if len(words) == 0 {
		return nil
	}
	return d.call(cuMemcpyHtoDAsync, to, uintptr(unsafe.Pointer(&words[0])),
		uintptr(len(words)*wordBytes), uintptr(s))
}

func (d *device) download(s stream, words []uint64, from uintptr) error {
	if len(words) == 0 {
		return nil
	}
	return d.call(cuMemcpyDtoHAsync, uintptr(unsafe.Pointer(&words[0])), from,
		uintptr(len(words)*wordBytes), uintptr(s))
}

// place allocates memory for words and copies them there.
func (d *device) place(words []uint64) (region, error) {
	defer runtime.KeepAlive(words)
	r, err := d.allocate(int64(len(words)) * wordBytes)
	if err != nil {
		return region{}, err
	}
	if err := errors.Join(d.upload(0, r.address, words), d.wait(0)); err != nil {
		d.free(r)
		return region{}, err
	}
	return r, nil
}
