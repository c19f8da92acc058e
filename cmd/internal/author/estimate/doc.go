// Package estimate predicts and measures how long the native engine takes to execute a Plan on one
// core of this machine.
//
// The commands that import and squeeze a Brain print these times. They use CPU time where the
// platform reports it, so that other processes affect them little.
package estimate
