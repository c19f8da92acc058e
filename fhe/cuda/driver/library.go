//go:build linux

package driver

import (
	"errors"
	"fmt"
	"runtime"
	"unsafe"

	"github.com/ebitengine/purego"

	"github.com/cerberus-host/cerberus/fhe"
)

// LibraryDefault is the driver's library, as the system finds it.
const LibraryDefault = "libcuda.so.1"

// ErrLibrary is returned when there is no usable libcuda or no GPU.
var ErrLibrary = errors.New("no CUDA device")

// function numbers a function of the driver's interface.
type function int

const (
	cuInit function = iota
	cuDriverGetVersion
	cuDeviceGetCount
	cuDeviceGet
	cuDeviceGetName
	cuDeviceGetAttribute
	cuDevicePrimaryCtxRetain
	cuDevicePrimaryCtxRelease
	cuCtxSetCurrent
	cuModuleLoadDataEx
	cuModuleGetFunction
	cuFuncSetAttribute
	cuMemGetInfo
	cuMemAlloc
	cuMemFree
	cuMemHostAlloc
	cuMemFreeHost
	cuMemcpyHtoDAsync
	cuMemcpyDtoHAsync
	cuMemsetD8Async
	cuStreamCreate
	cuStreamDestroy
	cuStreamSynchronize
	cuStreamBeginCapture
	cuStreamEndCapture
	cuGraphInstantiate
	cuGraphLaunch
	cuGraphExecDestroy
	cuGraphDestroy
	cuLaunchKernel
	cuGetErrorName
	functionCount
)

// symbols are the names under which the library has the functions.
func symbols() [functionCount]string {
	return [functionCount]string{
		cuInit: "cuInit", cuDriverGetVersion: "cuDriverGetVersion",
		cuDeviceGetCount: "cuDeviceGetCount", cuDeviceGet: "cuDeviceGet",
		cuDeviceGetName: "cuDeviceGetName", cuDeviceGetAttribute: "cuDeviceGetAttribute",
		cuDevicePrimaryCtxRetain:  "cuDevicePrimaryCtxRetain",
		cuDevicePrimaryCtxRelease: "cuDevicePrimaryCtxRelease_v2",
		cuCtxSetCurrent:           "cuCtxSetCurrent",
		cuModuleLoadDataEx:        "cuModuleLoadDataEx", cuModuleGetFunction: "cuModuleGetFunction",
		cuFuncSetAttribute: "cuFuncSetAttribute",
		cuMemGetInfo:       "cuMemGetInfo_v2", cuMemAlloc: "cuMemAlloc_v2", cuMemFree: "cuMemFree_v2",
		cuMemHostAlloc: "cuMemHostAlloc", cuMemFreeHost: "cuMemFreeHost",
		cuMemcpyHtoDAsync: "cuMemcpyHtoDAsync_v2", cuMemcpyDtoHAsync: "cuMemcpyDtoHAsync_v2",
		cuStreamCreate: "cuStreamCreate", cuStreamDestroy: "cuStreamDestroy_v2",
		cuStreamSynchronize:  "cuStreamSynchronize",
		cuStreamBeginCapture: "cuStreamBeginCapture_v2", cuStreamEndCapture: "cuStreamEndCapture",
		cuGraphInstantiate: "cuGraphInstantiateWithFlags", cuGraphLaunch: "cuGraphLaunch",
		cuGraphExecDestroy: "cuGraphExecDestroy", cuGraphDestroy: "cuGraphDestroy",
		cuLaunchKernel: "cuLaunchKernel", cuGetErrorName: "cuGetErrorName",
		cuMemsetD8Async: "cuMemsetD8Async",
	}
}

// library is a loaded libcuda. It stays loaded until the process ends.
type library struct {
	address [functionCount]uintptr
}

func openLibrary(path string) (*library, error) {
	// Each thread has its own dlerror: on another one than the failure's there is none to read.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	handle, err := purego.Dlopen(path, purego.RTLD_NOW|purego.RTLD_LOCAL)
	if err != nil {
		return nil, fmt.Errorf("%w: load %s: %w", ErrLibrary, path, err)
	}
	l := &library{}
	for f, name := range symbols() {
		if l.address[f], err = purego.Dlsym(handle, name); err != nil {
			return nil, fmt.Errorf("%w: the driver is older than CUDA 11.4: %w", ErrLibrary, err)
		}
	}
	return l, nil
}

// resultOutOfMemory is the one result that leaves the device usable.
const resultOutOfMemory = 2

// call calls a function of the driver. A pointer is converted to uintptr in the call itself, which
// keeps what it points to alive and in place.
//
//go:uintptrescapes
func (l *library) call(f function, arguments ...uintptr) error {
	result, _, _ := purego.SyscallN(l.address[f], arguments...)
	switch uint32(result) {
	case 0:
		return nil
	case resultOutOfMemory:
		return fmt.Errorf("%w: %s", fhe.ErrDeviceMemory, symbols()[f])
	default:
		return fmt.Errorf("%w: %s: %s", fhe.ErrDevice, symbols()[f], l.errorName(uint32(result)))
	}
}

// errorName returns the driver's word for a result.
func (l *library) errorName(result uint32) string {
	var name *byte
	purego.SyscallN(l.address[cuGetErrorName], uintptr(result), uintptr(unsafe.Pointer(&name)))
	if name == nil {
		return fmt.Sprintf("error %d", result)
	}
	const longest = 100
	text := unsafe.Slice(name, longest)
	for i, c := range text {
		if c == 0 {
			return string(text[:i])
		}
	}
	return string(text)
}
