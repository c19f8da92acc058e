// Package compileonce is for tests whose sandboxes compile modules in processes of their own, as
// those of nodes do. Such tests often have the same few modules, and compiling them takes most of
// their time. Here the first process that is asked to compile one keeps the native code, and others
// copy it.
//
// A package's TestMain calls [Main], and its sandboxes have [Command] for their compiler.
//
// It is no cache for users: package host/runtime has that, and checks what comes from here as it
// checks what comes from any compiler.
package compileonce
