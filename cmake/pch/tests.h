// The headers that all unit tests include. See precompiled.cmake.
#pragma once

#include <gtest/gtest.h>

#include "cmake/pch/libraries.h"
