// The device of a stub that executes the PTX that it is given. compiled.h describes the functions.
#pragma once

#include <mutex>

#include "ptx_machine.h"

namespace device {

static std::mutex lock;
static ptx::Machine machine;

static void *load(const char *text) { return new ptx::Module(ptx::Parser().parse(text)); }

static void *find(void *module, const char *name) {
    auto &kernels = *static_cast<ptx::Module *>(module);
    const auto found = kernels.find(name);
    return found == kernels.end() ? nullptr : &found->second;
}

struct Launch {
    Launch(void *function, unsigned columns, unsigned rows, unsigned x, unsigned y, unsigned shared,
           void **arguments)
        : kernel(static_cast<ptx::Kernel *>(function)), grid{columns, rows, x, y, shared},
          parameters(kernel->parameter_bytes) {
        for (const auto &p : kernel->parameters) memcpy(&parameters[p.offset], *arguments++, p.size);
    }

    void execute() const {
        std::lock_guard<std::mutex> hold(lock);
        machine.launch(*kernel, parameters.data(), grid);
    }

    const ptx::Kernel *kernel;
    ptx::Grid grid;
    std::vector<char> parameters;
};

static void allocated(void *start, size_t bytes) {
    std::lock_guard<std::mutex> hold(lock);
    machine.allocated(start, bytes);
}

static void freed(void *start) {
    std::lock_guard<std::mutex> hold(lock);
    machine.freed(start);
}

static void copied(void *to, size_t bytes) {
    std::lock_guard<std::mutex> hold(lock);
    machine.copied(to, bytes);
}

// stubReached reports whether a block has reached the barrier or return in a line of the PTX since
// the last call for that line.
extern "C" int stubReached(unsigned line) {
    std::lock_guard<std::mutex> hold(lock);
    return machine.reached.erase(line);
}

} // namespace device
