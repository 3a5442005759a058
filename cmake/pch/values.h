// The headers that most units of values/ include. See precompiled.cmake.
#pragma once

#include "base/work_meter.h"
#include "cmake/pch/libraries.h"
#include "values/types/array.h"
#include "values/types/json/json.h"
#include "values/types/numbers/numeric.h"
#include "values/types/text/letters.h"
#include "values/types/text_io.h"
#include "values/types/time/date_time.h"
#include "values/types/type_ops.h"
#include "values/types/user_type.h"
